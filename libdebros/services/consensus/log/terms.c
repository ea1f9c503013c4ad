#include "consensus/log/terms.h"

#include "base/reader.h"

size_t dbr_terms_count(debros_bytes terms)
{
    return terms.len / DBR_LOG_TERM_SIZE;
}

struct dbr_term dbr_terms_at(debros_bytes terms, size_t i)
{
    struct dbr_reader r;
    struct dbr_term record;
    dbr_reader_init(&r, dbr_bytes(terms.data + i * DBR_LOG_TERM_SIZE, DBR_LOG_TERM_SIZE));
    record.first = dbr_reader_le64(&r);
    record.term = dbr_reader_le64(&r);
    record.before = dbr_reader_le64(&r);
    record.id = dbr_reader_le32(&r);
    return record;
}

bool dbr_terms_ok(debros_bytes terms, uint64_t last_index, uint64_t last_term)
{
    struct dbr_term last = {0};
    if (terms.len % DBR_LOG_TERM_SIZE != 0 || terms.len > DBR_LOG_TERMS_SIZE_MAX) {
        return false;
    }
    for (size_t i = 0; i < dbr_terms_count(terms); i++) {
        const struct dbr_term next = dbr_terms_at(terms, i);
        if (next.first <= last.first || next.before < last.term ||
            next.term <= next.before) {
            return false;
        }
        last = next;
    }
    return last.first <= last_index && last.term <= last_term;
}

debros_bytes dbr_terms_up_to(debros_bytes terms, uint64_t index)
{
    size_t n = dbr_terms_count(terms);
    while (n > 0 && dbr_terms_at(terms, n - 1).first > index) {
        n--;
    }
    return dbr_bytes(terms.data, n * DBR_LOG_TERM_SIZE);
}

struct dbr_term dbr_terms_find(debros_bytes terms, uint64_t term)
{
    for (size_t n = dbr_terms_count(terms); n > 0; n--) {
        const struct dbr_term record = dbr_terms_at(terms, n - 1);
        if (record.term <= term) {
            return record.term == term ? record : (struct dbr_term){0};
        }
    }
    return (struct dbr_term){0};
}

bool dbr_terms_exclude(debros_bytes terms, uint64_t index, uint64_t term)
{
    for (size_t i = 0; i < dbr_terms_count(terms); i++) {
        const struct dbr_term record = dbr_terms_at(terms, i);
        if (index < record.first ? term > record.before : term < record.term) {
            return true;
        }
    }
    return false;
}

void dbr_terms_note(struct dbr_buf *terms, uint64_t index,
                    const struct dbr_log_entry *entry, uint64_t before)
{
    static const uint8_t no_id[DBR_TERM_ID_SIZE];
    if (before == 0 || entry->term == before) {
        return;
    }
    bool has_id = entry->type == DBR_ENTRY_BARRIER && dbr_log_entry_has_data(entry) &&
                  entry->data.len == DBR_TERM_ID_SIZE;
    if (terms->len == DBR_LOG_TERMS_SIZE_MAX) {
        dbr_buf_consume(terms, DBR_LOG_TERM_SIZE);
    }
    dbr_buf_le64(terms, index);
    dbr_buf_le64(terms, entry->term);
    dbr_buf_le64(terms, before);
    dbr_buf_add(terms, has_id ? entry->data.data : no_id, DBR_TERM_ID_SIZE);
}
