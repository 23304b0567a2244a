<?php
// Installs WordPress into the empty database.

declare(strict_types=1);

define('WP_INSTALLING', true);
require '/usr/share/wordpress/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';

wp_install('Shop', 'admin', 'admin@shop.example', false, '', 'example');
update_option('permalink_structure', '');
