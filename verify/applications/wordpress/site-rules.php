<?php
// Stands in for a mail server, and for a plugin that keeps some posts for members, and closes others.

declare(strict_types=1);

add_filter('pre_wp_mail', function (?bool $is_sent, array $mail): bool {
    update_option('sent_mails', [...get_option('sent_mails', []), $mail]);
    return true;
}, 10, 2);

add_filter('likewise_may_like', function (bool $may_like, WP_Post $post, int $user_id): bool {
    return $may_like && ($post->post_title !== 'For members' || user_can($user_id, 'edit_posts'));
}, 10, 3);

add_filter('likewise_is_closed', fn (bool $is_closed, WP_Post $post): bool => $post->post_title === 'Closed', 10, 2);
