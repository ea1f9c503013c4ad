/* Prints all that the runtime of protobuf-c knows about messages: proto_to_c_test.py. */
#include <protobuf-c/protobuf-c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

extern const ProtobufCMessageDescriptor *const messages[];

static void print_ranges(const ProtobufCIntRange *ranges, unsigned n)
{
    for (unsigned i = 0; n > 0 && i <= n; i++) {
        printf("range %d %u\n", ranges[i].start_value, ranges[i].orig_index);
    }
}

static void print_enum(const ProtobufCEnumDescriptor *d)
{
    printf("enum %u %s %u\n", d->magic, d->name, d->n_value_names);
    for (unsigned i = 0; i < d->n_values; i++) {
        printf("%s %d %s %u\n", d->values[i].name, d->values[i].value,
               d->values_by_name[i].name, d->values_by_name[i].index);
    }
    print_ranges(d->value_ranges, d->n_value_ranges);
}

static void print_new_message(const ProtobufCMessageDescriptor *d)
{
    char *bytes = calloc(1, d->sizeof_message);
    if (bytes == NULL) {
        abort();
    }
    d->message_init((ProtobufCMessage *)bytes);
    for (size_t at = 0; at < d->sizeof_message; at += sizeof(uintptr_t)) {
        uintptr_t word = 0;
        memcpy(&word, bytes + at, sizeof word);
        if (word == (uintptr_t)d || word == (uintptr_t)protobuf_c_empty_string) {
            puts(word == (uintptr_t)d ? "descriptor" : "empty string");
        } else {
            printf("%zx\n", (size_t)word);
        }
    }
    free(bytes);
}

int main(void)
{
    for (size_t n = 0; messages[n] != NULL; n++) {
        const ProtobufCMessageDescriptor *d = messages[n];
        printf("message %u %s %s %s\n", d->magic, d->name, d->short_name, d->c_name);
        for (unsigned i = 0; i < d->n_fields; i++) {
            const ProtobufCFieldDescriptor *f = &d->fields[i];
            printf("%s %u %d %d %u %u %d %u %u\n", f->name, f->id, f->label, f->type,
                   f->quantifier_offset, f->offset, f->default_value != NULL, f->flags,
                   d->fields_sorted_by_name[i]);
            if (f->type == PROTOBUF_C_TYPE_MESSAGE) {
                puts(((const ProtobufCMessageDescriptor *)f->descriptor)->name);
            } else if (f->type == PROTOBUF_C_TYPE_ENUM) {
                print_enum(f->descriptor);
            }
        }
        print_ranges(d->field_ranges, d->n_field_ranges);
        print_new_message(d);
    }
    return 0;
}
