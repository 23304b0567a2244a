<?php
// The settings of the tests' site, which Debian's wp-config.php reads.

declare(strict_types=1);

define('DB_HOST', 'localhost:' . getenv('WORK') . '/database/socket');
define('DB_USER', 'root');
define('DB_PASSWORD', '');
define('DB_CHARSET', 'utf8mb4');
defined('WP_HOME') || define('WP_HOME', 'http://127.0.0.1:8000');
defined('WP_SITEURL') || define('WP_SITEURL', WP_HOME);
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('WP_ACCESSIBLE_HOSTS', '127.0.0.1');
// The tests request wp-cron.php themselves.
define('DISABLE_WP_CRON', true);
define('WP_DEBUG', true);
define('WP_DEBUG_DISPLAY', false);
define('WP_DEBUG_LOG', getenv('WORK') . '/php.log');
define('LIKEWISE_FOLDER', getenv('WORK') . '/likewise');
