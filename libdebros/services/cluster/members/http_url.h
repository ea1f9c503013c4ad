/* The URL at which a member serves HTTP: its setting `http_url`.
 *
 * It is a line among the addresses of the member in the table of members. So every node
 * knows it, also while the member is down. Earlier versions skip this line. */
#ifndef DBR_CLUSTER_MEMBERS_HTTP_URL_H
#define DBR_CLUSTER_MEMBERS_HTTP_URL_H

#include "debros.h"

#define DBR_HTTP_URL_MAX 255u /* bytes */

/* NULL, or a static string that says what is wrong with it. */
const char *dbr_http_url_fault(debros_bytes url);

#endif
