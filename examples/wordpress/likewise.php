<?php
/**
 * Plugin Name: Likewise
 * Description: Adds a like button below each public post, for a node that `likewise init logins` has set up.
 * Requires at least: 6.1
 * Requires PHP: 8.1
 * License: MIT OR Apache-2.0
 *
 * The guide is docs/building/php.md. The node knows post 42 as `post/42`, and user 7 as `7`.
 */

declare(strict_types=1);

namespace Likewise;

use CurlHandle;
use RuntimeException;
use WP_Post;

defined('ABSPATH') || exit;

// You can define these two constants in wp-config.php.
// If you set WP_HTTP_BLOCK_EXTERNAL, list the node's host in WP_ACCESSIBLE_HOSTS.
defined('LIKEWISE_URL') || define('LIKEWISE_URL', 'http://127.0.0.1:8080');
// The folder with the key, the token and the site's address. The web server must not serve this folder.
defined('LIKEWISE_FOLDER') || define('LIKEWISE_FOLDER', '/etc/likewise');

const JWT_SECONDS = 600;
// More than fit into the longest URL that the buttons send.
const POSTS_PER_REQUEST_MAX = 400;
const NAMES_MAX = 3;
const NODE_TIMEOUT_SECONDS = 2;
const DELETIONS_PER_ROUND_MAX = 100;
const RETRY_SECONDS = 300;
// About a day. After that, the deletions wait for the administrator.
const FAILED_ROUNDS_MAX = 288;
// Each deletion has an option of its own, so that two requests can't overwrite each other's deletions.
const DELETION_OPTION_PREFIX = 'likewise_delete:';
// The value of such an option, unless the value is the mark of the site that has made the deletion.
const FROM_INSTALLED_SITE = '1';

// The sites of a network have the same ids for different posts.
if (is_multisite()) {
    add_action('admin_notices', fn () => show_error('The plugin does not support a multisite network.'));
    return;
}

// A clone notes its deletions too, because a site that has moved looks like a clone until site.url has the new address.
add_action('deleted_user', erase_user(...));
add_action('deleted_post', delete_post(...), 10, 2);

// A clone for staging has the key, the token and the ids of the real site, so the clone could change the real likes.
if (is_clone()) {
    add_action('admin_notices', show_clone_notice(...));
    return;
}

// Unlike the REST API, admin-ajax.php knows the user without a nonce, which would expire in a cached page.
add_action('wp_ajax_likewise_token', fn () => answer(token_answer(...)));
add_action('wp_ajax_nopriv_likewise_token', fn () => answer(token_answer(...)));
add_action('wp_ajax_likewise_likers', fn () => answer(likers_answer(...)));
add_action('wp_ajax_nopriv_likewise_likers', refuse_guest(...));
add_action('wp_head', print_style(...));
add_filter('the_content', append_button(...), 20);
add_action('likewise_retry', send_deletions(...));
add_action('admin_post_likewise_retry', retry_now(...));
add_action('admin_notices', show_problems(...));
add_filter('pre_http_send_through_proxy', avoid_proxy_of_wordpress(...), PHP_INT_MAX, 2);
add_action('http_api_curl', avoid_proxy_of_environment(...), PHP_INT_MAX, 3);

// The site that the plugin was installed for

/** Returns the address from a file, because the tools that clone a site replace the address in the database. */
function installed_address(): ?string
{
    $file = LIKEWISE_FOLDER . '/site.url';
    return is_readable($file) ? plain_address(file_get_contents($file)) : null;
}

function own_address(): string
{
    // The first call comes before the plugins that give each language another address.
    static $address;
    return $address ??= plain_address((string) get_option('home'));
}

/** A hash of the address, because the tools that publish a clone replace the address itself in the database. */
function own_mark(): string
{
    return hash('sha256', own_address());
}

/** Removes the scheme and the last slash. The path stays, because some clones are in a folder of the real site. */
function plain_address(string $url): string
{
    return preg_replace('~^https?://|/+$~', '', strtolower(trim($url)));
}

function is_clone(): bool
{
    $own = own_address();
    return (installed_address() ?? $own) !== $own;
}

function show_clone_notice(): void
{
    if (current_user_can('manage_options')) {
        show_error(sprintf(
            'The plugin is off, because it was installed for "%s", and this site is "%s". That is right for a clone. '
                . 'If the real site has moved, put its new address into %s/site.url.',
            installed_address(),
            own_address(),
            LIKEWISE_FOLDER,
        ));
    }
}

// Who may like which post

function is_public(WP_Post $post): bool
{
    return $post->post_type === 'post' && is_post_publicly_viewable($post) && $post->post_password === '';
}

/**
 * Returns those posts of the request that the current reader may like, and the closed ones, which show only their counts.
 *
 * @return array{posts: list<string>, counts: list<string>}
 */
function allowed_posts(): array
{
    $numbers = [];
    foreach (requested_posts() as $id) {
        if (preg_match('~^post/([1-9][0-9]{0,17})$~D', $id, $match)) {
            $numbers[$id] = (int) $match[1];
        }
    }
    // Loads all posts with one query.
    _prime_post_caches(array_values($numbers), false, false);

    $allowed = ['posts' => [], 'counts' => []];
    foreach ($numbers as $id => $number) {
        $post = get_post($number);
        if ($post && is_public($post) && apply_filters('likewise_may_like', true, $post, get_current_user_id())) {
            $allowed[apply_filters('likewise_is_closed', false, $post) ? 'counts' : 'posts'][] = $id;
        }
    }
    return $allowed;
}

// Two functions that need no WordPress

/**
 * Returns the posts in `?post=a&post=b`, of which $_GET keeps only the last one.
 *
 * @return list<string>
 */
function requested_posts(): array
{
    $posts = [];
    foreach (explode('&', $_SERVER['QUERY_STRING'] ?? '') as $parameter) {
        if (str_starts_with($parameter, 'post=')) {
            $posts[] = urldecode(substr($parameter, strlen('post=')));
        }
    }
    return array_slice($posts, 0, POSTS_PER_REQUEST_MAX);
}

/**
 * @param string $key_set the content of site-key.json
 * @param string $site the address that `likewise init logins` got
 * @param string|null $user null for a guest
 * @param list<string> $posts
 * @param list<string> $counts the closed posts
 */
function sign_jwt(string $key_set, string $site, ?string $user, array $posts, array $counts = []): string
{
    // The key is in base64url, and so are the parts of a JWT.
    $key = base64_decode(strtr(json_decode($key_set, true)['keys'][0]['k'] ?? '', '-_', '+/'), true);
    if (!$key) {
        throw new RuntimeException('site-key.json has no key. Copy jwks.json again.');
    }
    $encode = fn (string $bytes): string => rtrim(strtr(base64_encode($bytes), '+/', '-_'), '=');
    $claims = ['sub' => $user, 'iss' => $site, 'aud' => 'likes', 'exp' => time() + JWT_SECONDS];
    $claims += ['posts' => $posts, 'counts' => $counts];
    $signed = $encode('{"alg":"HS256","typ":"JWT"}') . '.' . $encode(json_encode($claims, JSON_UNESCAPED_SLASHES));
    return $signed . '.' . $encode(hash_hmac('sha256', $signed, $key, true));
}

// The routes for the browser

/** @return array{token: string}|array{token: null, guest: string} */
function token_answer(): array
{
    // The issuer has no path, even if WordPress is in a folder of the site.
    $site = preg_replace('~^(https?://[^/]+).*~', '$1', home_url());
    $user = is_user_logged_in() ? (string) get_current_user_id() : null;
    ['posts' => $posts, 'counts' => $counts] = allowed_posts();
    $jwt = sign_jwt(read_secret('site-key.json'), $site, $user, $posts, $counts);
    return $user === null ? ['token' => null, 'guest' => $jwt] : ['token' => $jwt];
}

/** @return array<string, string> a line of plain text for each post that has likes */
function likers_answer(): array
{
    // The token can read the likers of every post, so ask only about those that the user may like.
    $feed = ask_node('POST', '/v1/query', ['posts' => allowed_posts()['posts'], 'newest' => NAMES_MAX]);
    $lines = [];
    foreach ($feed['posts'] as $post) {
        $names = display_names(array_column($post['newest'] ?? [], 'user'));
        $others = $post['likes'] - count($names);
        if ($names && $others > 0) {
            $names[] = $others === 1 ? '1 other' : "$others others";
        }
        if ($names) {
            $lines[$post['post']] = wp_sprintf('Liked by %l', $names);
        }
    }
    return $lines;
}

/**
 * Leaves out the ids without an account, such as those of guests from an import.
 *
 * @param list<string> $ids
 * @return list<string>
 */
function display_names(array $ids): array
{
    $names = [];
    foreach ($ids as $id) {
        $user = ctype_digit($id) ? get_userdata((int) $id) : false;
        if ($user) {
            // WordPress stores "&" as "&amp;".
            $names[] = wp_specialchars_decode($user->display_name, ENT_QUOTES);
        }
    }
    return $names;
}

function answer(callable $make_body): void
{
    try {
        send_json(200, $make_body());
    } catch (RuntimeException $error) {
        error_log('Likewise: ' . $error->getMessage());
        send_json(503, ['error' => 'Likes are unavailable. The log of PHP has the reason.']);
    }
}

function refuse_guest(): void
{
    send_json(401, ['token' => null]);
}

/**
 * WordPress's own wp_send_json would replace `no-store` with a weaker header.
 *
 * @param array<string, mixed> $body
 */
function send_json(int $status, array $body): never
{
    status_header($status);
    header('Cache-Control: no-store');
    header('Content-Type: application/json');
    echo wp_json_encode((object) $body);
    exit;
}

// The page, which is the same for all readers, and which PHP builds without asking the node

function print_style(): void
{
    echo '<style>like-button { display: inline-flex; min-width: 5em; min-height: 2.25em; vertical-align: middle }</style>';
}

function append_button(?string $content): ?string
{
    $post = get_post();
    $is_page = did_action('template_redirect') && !is_feed() && !doing_filter('get_the_excerpt');
    if (!$is_page || !$post || !is_public($post)) {
        return $content;
    }
    add_action('wp_footer', __NAMESPACE__ . '\print_script');
    $id = esc_attr("post/$post->ID");
    return $content . "<p><like-button post=\"$id\"></like-button> <span data-liked-by=\"$id\"></span></p>";
}

function print_script(): void
{
    $urls = wp_json_encode(['ajax' => admin_url('admin-ajax.php', 'relative'), 'login' => wp_login_url()]);
    $script = <<<'JS'
        // With a plain `import`, a node that hangs would delay the page's event `load`.
        const { LikeButton } = await import("/likes/like-button.js");
        LikeButton.tokenUrl = `${urls.ajax}?action=likewise_token`;

        addEventListener("like-login", () => {
          const login = new URL(urls.login, location.href);
          login.searchParams.set("redirect_to", location.href);
          location.assign(login);
        });

        let newestRequest = 0;
        async function showLikers() {
          const request = ++newestRequest;
          const elements = document.querySelectorAll("[data-liked-by]");
          const query = new URLSearchParams({ action: "likewise_likers" });
          for (const element of elements) query.append("post", element.dataset.likedBy);
          const response = await fetch(`${urls.ajax}?${query}`);
          const lines = response.ok ? await response.json() : {};
          if (request !== newestRequest) return;
          // Users choose their names, so a name must never become HTML.
          for (const element of elements) element.textContent = lines[element.dataset.likedBy] ?? "";
        }
        addEventListener("like-change", (event) => {
          if (event.detail.source === "here") showLikers();
        });
        showLikers();
        JS;
    wp_print_inline_script_tag("const urls = $urls;\n$script", ['type' => 'module']);
}

// Deleted accounts and posts

function erase_user(int|string $id): void
{
    queue_deletion("users/$id");
}

/** A post in the trash keeps its likes, because the post can come back. */
function delete_post(int|string $id, WP_Post $post): void
{
    if ($post->post_type === 'post' && $post->post_status !== 'auto-draft') {
        queue_deletion("posts/post%2F$id");
    }
}

/** Stores the deletion before the first attempt, so that no failure can lose the deletion. */
function queue_deletion(string $path): void
{
    // The database of a clone may be copied to the real site, so a deletion that may be from a clone names its site.
    $site = installed_address() === own_address() ? FROM_INSTALLED_SITE : own_mark();
    update_option(DELETION_OPTION_PREFIX . $path, $site, false);
    if (!is_clone()) {
        schedule_retry();
        add_action('shutdown', __NAMESPACE__ . '\send_deletions');
    }
}

function schedule_retry(): void
{
    if (!wp_next_scheduled('likewise_retry')) {
        wp_schedule_single_event(time() + RETRY_SECONDS, 'likewise_retry');
    }
}

/** @return list<string> the names of the options of this site's oldest deletions that the node has not confirmed */
function waiting_deletions(): array
{
    global $wpdb;
    return $wpdb->get_col($wpdb->prepare(
        "SELECT option_name FROM $wpdb->options WHERE option_name LIKE %s AND option_value IN (%s, %s)
            ORDER BY option_id LIMIT %d",
        $wpdb->esc_like(DELETION_OPTION_PREFIX) . '%',
        FROM_INSTALLED_SITE,
        own_mark(),
        DELETIONS_PER_ROUND_MAX,
    ));
}

/** Sends one round of deletions. The first failure ends the round, so a node that hangs costs only one timeout. */
function send_deletions(): void
{
    // Comes first, in case PHP ends this request early. A round that finds nothing to send ends the retries.
    $options = waiting_deletions();
    if ($options) {
        schedule_retry();
    }
    try {
        foreach ($options as $option) {
            require_installed_address();
            ask_node('DELETE', '/v1/' . substr($option, strlen(DELETION_OPTION_PREFIX)));
            delete_option($option);
        }
        delete_option('likewise_failure');
    } catch (RuntimeException $error) {
        record_failure($error->getMessage());
    }
}

/** Without site.url, the buttons work, but this site may be a clone. */
function require_installed_address(): void
{
    if (installed_address() === null) {
        $file = LIKEWISE_FOLDER . '/site.url';
        throw new RuntimeException("Deletions wait until PHP can read the address of the real site in $file.");
    }
}

function record_failure(string $reason): void
{
    error_log("Likewise: a deletion has failed. $reason");
    $rounds = (get_option('likewise_failure')['rounds'] ?? 0) + 1;
    update_option('likewise_failure', ['rounds' => $rounds, 'reason' => $reason], false);
    if ($rounds >= FAILED_ROUNDS_MAX) {
        wp_clear_scheduled_hook('likewise_retry');
    }
    if ($rounds === FAILED_ROUNDS_MAX) {
        $text = "$reason\n\nWordPress has stopped retrying. Mend the cause, and click \"Try again\" at " . admin_url();
        wp_mail(get_option('admin_email'), 'Likewise still has the likes of deleted accounts or posts', $text);
    }
}

function retry_now(): void
{
    check_admin_referer('likewise_retry');
    if (current_user_can('manage_options')) {
        delete_option('likewise_failure');
        send_deletions();
    }
    wp_safe_redirect(admin_url());
    exit;
}

function show_problems(): void
{
    if (!current_user_can('manage_options')) {
        return;
    }
    try {
        read_secret('site-key.json');
        read_secret('site.token');
        require_installed_address();
    } catch (RuntimeException $error) {
        show_error($error->getMessage());
    }
    if (waiting_deletions()) {
        $reason = get_option('likewise_failure')['reason'] ?? '';
        $retry_url = wp_nonce_url(admin_url('admin-post.php?action=likewise_retry'), 'likewise_retry');
        show_error("The likes of deleted accounts or posts are not erased yet. $reason", $retry_url);
    }
}

function show_error(string $text, ?string $retry_url = null): void
{
    $link = $retry_url ? ' <a href="' . esc_url($retry_url) . '">Try again</a>' : '';
    echo '<div class="notice notice-error"><p>Likewise: ' . esc_html($text) . $link . '</p></div>';
}

// The node

/**
 * @param array<string, mixed>|null $body
 * @return array<string, mixed>
 */
function ask_node(string $method, string $path, ?array $body = null): array
{
    $response = wp_remote_request(LIKEWISE_URL . $path, [
        'method' => $method,
        'headers' => ['Authorization' => 'Bearer ' . read_secret('site.token'), 'Content-Type' => 'application/json'],
        'body' => $body === null ? null : wp_json_encode($body),
        'timeout' => NODE_TIMEOUT_SECONDS,
        'redirection' => 0,
    ]);
    if (is_wp_error($response)) {
        throw new RuntimeException(LIKEWISE_URL . ' does not answer: ' . $response->get_error_message());
    }
    $status = wp_remote_retrieve_response_code($response);
    $answer = json_decode(wp_remote_retrieve_body($response), true);
    if ($status !== 200 || !is_array($answer)) {
        $detail = $answer['detail'] ?? 'The answer is not from a node.';
        throw new RuntimeException(LIKEWISE_URL . " answers with the status $status: $detail");
    }
    return $answer;
}

/** The proxy in WP_PROXY_HOST would see the token. */
function avoid_proxy_of_wordpress(mixed $uses_proxy, string $url): mixed
{
    return is_url_of_node($url) ? false : $uses_proxy;
}

/** cURL would also use the proxy in a variable such as `http_proxy`. */
function avoid_proxy_of_environment(CurlHandle $curl, mixed $request, string $url): void
{
    if (is_url_of_node($url)) {
        curl_setopt($curl, CURLOPT_NOPROXY, '*');
    }
}

function is_url_of_node(string $url): bool
{
    return str_starts_with($url, LIKEWISE_URL . '/v1/');
}

function read_secret(string $name): string
{
    $file = LIKEWISE_FOLDER . "/$name";
    if (!is_readable($file)) {
        throw new RuntimeException("PHP can't read $file. Check the owner of the file, and the setting open_basedir.");
    }
    return trim(file_get_contents($file));
}
