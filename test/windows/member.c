/* A member in the DLL, for cluster_test.py. It runs until it is killed.
 *
 *   member FOLDER [INVITE]
 */
#include <debros.h>
#include <stdio.h>
#include <uv.h>

#define LIFETIME_MS (15U * 60 * 1000) /* if the test itself is killed */

static void on_line(void *data, const debros_log_record *record)
{
    (void)data;
    (void)fprintf(stderr, "%s: %s\n", record->module, record->message);
    (void)fflush(stderr);
}

int main(int argc, char **argv)
{
    static const char *const addresses[] = {"/ip4/127.0.0.1/tcp/0"};
    debros_config config;
    debros_config_default(&config);
    config.data_dir = argc > 1 ? argv[1] : NULL;
    config.invite = argc > 2 ? argv[2] : NULL;
    config.listen = addresses;
    config.n_listen = 1;
    config.max_retained_log = 1U << 20;
    config.log = on_line;
    config.log_level = DEBROS_LOG_INFO;

    debros_node *node;
    debros_detail detail;
    debros_req start = {0};
    if (debros_node_create(&node, &config, &detail) != 0) {
        (void)fprintf(stderr, "%s\n", detail.text);
        return 1;
    }
    if (debros_start(node, &start, NULL) == 0 && debros_wait(node, &start) == 0) {
        (void)printf("ready %s\n", debros_node_peer_id(node));
        (void)fflush(stdout);
        uv_sleep(LIFETIME_MS);
    } else if (start.detail != NULL) {
        (void)fprintf(stderr, "%s\n", start.detail);
    }
    debros_node_destroy(node);
    return 1;
}
