#include "access/access.h"
#include "cluster/members/members.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/internal.h"
#include "cluster/members/http_url.h"

enum { COLUMN_IS_CLIENT, COLUMN_PEER, COLUMN_ADDRS, N_COLUMNS };

#define MARK_DIGITS 9
#define NAME_MARK   "name="
#define ZONE_MARK   "zone="
/* The first column of that row, which no row of the access table has. */
#define OF_LEADER_ZONE 100

/* The oldest first. `added` has whole seconds of several clocks; the rowid only grows. */
#define MEMBERS "SELECT * FROM (SELECT 0, peer, addrs FROM members ORDER BY rowid) "

const char dbr_members_query[] =
    MEMBERS "UNION ALL SELECT 1, peer, '' FROM clients "
            "UNION ALL SELECT 100, value, '' FROM cluster WHERE key = " KEY_LEADER_ZONE;

const char dbr_members_access_query[] = MEMBERS "UNION ALL " DBR_ACCESS_QUERY;
const char dbr_members_find_query[] =
    "SELECT 1 WHERE ?1 IN (SELECT peer FROM members UNION ALL SELECT peer FROM clients)"
    " OR EXISTS(SELECT 1 FROM cluster WHERE " IS_GRANT_OF("?1") ")";

static const char *const reach_lines[] = {[DBR_REACH_PARTLY] = "relay partly",
                                          [DBR_REACH_HIDDEN] = "relay hidden"};
static const char *const voters_lines[] = {[5] = "voters 5",
                                           [DBR_VOTERS_MAX] = "voters 7"};
static const char *const room_lines[] = {[true] = "disk full"};
static const char *const speed_lines[] = {[true] = "disk slow"};

static void write_line(struct dbr_buf *out, const char *line)
{
    if (line != NULL) {
        dbr_buf_str(out, line);
        dbr_buf_u8(out, '\n');
    }
}

static void write_name(struct dbr_buf *out, const char *mark, const char *name)
{
    if (name[0] != '\0') {
        dbr_buf_str(out, mark);
        write_line(out, name);
    }
}

void dbr_member_marks_write(struct dbr_buf *out, struct dbr_member_marks marks)
{
    dbr_assert(marks.voters <= DBR_VOTERS_MAX);
    write_line(out, voters_lines[marks.voters]);
    write_line(out, reach_lines[marks.reach]);
    write_line(out, room_lines[marks.lacks_room]);
    write_line(out, speed_lines[marks.has_slow_disk]);
    if (marks.max_namespaces != 0) {
        char line[sizeof(FILES_MARK "4294967295")];
        (void)snprintf(line, sizeof(line), FILES_MARK "%u", marks.max_namespaces);
        write_line(out, line);
    }
    write_name(out, NAME_MARK, marks.name);
    write_name(out, ZONE_MARK, marks.zone);
}

static void read_name(char name[DBR_MEMBER_NAME_SIZE], const char *mark,
                      debros_bytes line)
{
    const size_t start = strlen(mark);
    if (line.len > start && memcmp(line.data, mark, start) == 0) {
        dbr_name_copy(name, dbr_bytes(line.data + start, line.len - start));
    }
}

/* The number in `line`, if that is this mark; else `otherwise`. */
static uint32_t read_files_mark(debros_bytes line, uint32_t otherwise)
{
    const size_t start = strlen(FILES_MARK);
    uint32_t n = 0;
    if (line.len <= start || line.len > start + MARK_DIGITS ||
        memcmp(line.data, FILES_MARK, start) != 0) {
        return otherwise;
    }
    for (size_t i = start; i < line.len; i++) {
        if (line.data[i] < '0' || line.data[i] > '9') {
            return otherwise;
        }
        n = 10 * n + (line.data[i] - '0');
    }
    return n;
}

/* The place of `line` among `lines`, or else `otherwise`. */
static uint32_t find_line(const char *const *lines, size_t n, debros_bytes line,
                          uint32_t otherwise)
{
    for (uint32_t i = 0; i < n; i++) {
        if (lines[i] != NULL && dbr_bytes_equal(line, dbr_bytes_str(lines[i]))) {
            return i;
        }
    }
    return otherwise;
}

static void take_mark(struct dbr_member_marks *marks, debros_bytes line)
{
    marks->voters = find_line(voters_lines, DBR_COUNT(voters_lines), line, marks->voters);
    marks->reach = (enum dbr_reach)find_line(reach_lines, DBR_COUNT(reach_lines), line,
                                             marks->reach);
    marks->lacks_room =
        find_line(room_lines, DBR_COUNT(room_lines), line, marks->lacks_room);
    marks->has_slow_disk =
        find_line(speed_lines, DBR_COUNT(speed_lines), line, marks->has_slow_disk);
    marks->max_namespaces = read_files_mark(line, marks->max_namespaces);
    read_name(marks->name, NAME_MARK, line);
    read_name(marks->zone, ZONE_MARK, line);
}

enum dbr_reach dbr_member_reach_read(debros_bytes lines)
{
    struct dbr_member_marks marks = {0};
    for (size_t at = 0, end = 0; end <= lines.len; end++) {
        if (end == lines.len || lines.data[end] == '\n') {
            take_mark(&marks, dbr_bytes(lines.data + at, end - at));
            at = end + 1;
        }
    }
    return marks.reach;
}

/* Each line has a multiaddr, the URL or a mark. It skips others. Returns 0 or ENOMEM. */
static int take_addrs(struct dbr_member *member, debros_bytes lines)
{
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    const char *at = (const char *)lines.data;
    const char *end = at + lines.len;
    while (at < end) {
        const char *stop = memchr(at, '\n', (size_t)(end - at));
        size_t len = (size_t)((stop != NULL ? stop : end) - at);
        char text[DBR_MULTIADDR_TEXT_SIZE];
        take_mark(&member->marks, dbr_bytes(at, len));
        if (member->http_url == NULL && dbr_http_url_fault(dbr_bytes(at, len)) == NULL) {
            member->http_url = dbr_calloc(len + 1, 1);
            if (member->http_url == NULL) {
                return DEBROS_ENOMEM;
            }
            memcpy(member->http_url, at, len);
        } else if (len < sizeof(text) && member->n_addrs < DBR_MEMBER_ADDRS) {
            memcpy(text, at, len);
            text[len] = '\0';
            if (dbr_multiaddr_parse(&addrs[member->n_addrs], text, NULL) == 0) {
                member->n_addrs++;
            }
        }
        at += len + 1;
    }
    if (member->n_addrs == 0) {
        return 0;
    }
    member->addrs = dbr_calloc(member->n_addrs, sizeof(addrs[0]));
    if (member->addrs == NULL) {
        return DEBROS_ENOMEM;
    }
    memcpy(member->addrs, addrs, member->n_addrs * sizeof(addrs[0]));
    return 0;
}

static int take_row(struct dbr_member *member, const debros_value *row)
{
    *member = (struct dbr_member){.marks.voters = DBR_VOTERS_DEFAULT};
    if (row[COLUMN_IS_CLIENT].type != DEBROS_INTEGER ||
        row[COLUMN_PEER].type != DEBROS_TEXT || row[COLUMN_ADDRS].type != DEBROS_TEXT) {
        return DEBROS_EPROTO;
    }
    debros_bytes peer = row[COLUMN_PEER].as.bytes;
    if (dbr_peer_id_parse(&member->peer, (const char *)peer.data, peer.len) != 0) {
        return DEBROS_EPROTO;
    }
    member->is_client = row[COLUMN_IS_CLIENT].as.integer != 0;
    return take_addrs(member, row[COLUMN_ADDRS].as.bytes);
}

static bool is_for_access(const debros_value *row)
{
    return row[0].type == DEBROS_INTEGER && row[0].as.integer > DBR_ACCESS_OPERATOR;
}

static void take_leader_zone(struct dbr_members *members, const debros_value *row)
{
    if (row[0].as.integer == OF_LEADER_ZONE && row[1].type == DEBROS_TEXT) {
        dbr_name_copy(members->leader_zone, row[1].as.bytes);
    }
}

int dbr_members_take(struct dbr_members *members, const debros_result *rows)
{
    if (rows->n_columns != N_COLUMNS) {
        return DEBROS_EPROTO;
    }
    struct dbr_members taken = {0};
    size_t n = 0;
    while (n < rows->n_rows && !is_for_access(&rows->cells[n * N_COLUMNS])) {
        n++;
    }
    if (n < rows->n_rows) {
        take_leader_zone(&taken, &rows->cells[n * N_COLUMNS]);
    }
    taken.items = dbr_calloc(n + 1, sizeof(*taken.items));
    if (taken.items == NULL) {
        return DEBROS_ENOMEM;
    }
    for (; taken.n < n; taken.n++) {
        int err = take_row(&taken.items[taken.n], &rows->cells[taken.n * N_COLUMNS]);
        if (err != 0) {
            dbr_free(taken.items[taken.n].http_url);
            dbr_members_finish(&taken);
            return err;
        }
    }
    dbr_members_finish(members);
    *members = taken;
    return 0;
}

void dbr_members_finish(struct dbr_members *members)
{
    for (size_t i = 0; i < members->n; i++) {
        dbr_free(members->items[i].addrs);
        dbr_free(members->items[i].http_url);
    }
    dbr_free(members->items);
    *members = (struct dbr_members){0};
}

const struct dbr_member *dbr_members_find(const struct dbr_members *members,
                                          const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < members->n; i++) {
        if (dbr_peer_id_equal(&members->items[i].peer, peer)) {
            return &members->items[i];
        }
    }
    return NULL;
}

/* A node that has only joined has no address yet, and has told nothing. */
bool dbr_member_wants_other_voters(const struct dbr_member *member, uint32_t voters)
{
    return member->n_addrs > 0 && member->marks.voters != voters;
}
