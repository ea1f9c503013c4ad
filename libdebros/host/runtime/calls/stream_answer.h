/* Converts the rows of an answer to the results of the calls of streams. */
#ifndef DBR_RUNTIME_CALLS_STREAM_ANSWER_H
#define DBR_RUNTIME_CALLS_STREAM_ANSWER_H

struct dbr_call;

/* Takes the status and the detail of the core, and returns those of the call. */
int dbr_stream_answer(struct dbr_call *call, int status, const char **detail);
void dbr_stream_answer_show(const struct dbr_call *call);

#endif
