'use strict';
// The errors: one class for each error code of debros.h.

const native = require('./native');

/** The exact reasons of errors: the numbers of debros.h. */
const Reason = Object.freeze({
  RESULT_LOST: 1000001,
  RESULT_TOO_LARGE: 1000002,
  OUTCOME_UNKNOWN: 1000003,
  STATEMENT_WRITES: 1000004,
  STATEMENT_COUNT: 1000005,
  PARAMETER_COUNT: 1000006,
  TRANSACTION_TOO_LARGE: 1000007,
  NO_SUCH_NAMESPACE: 1000008,
  NO_SUCH_KEY: 1000009,
  STALE_READ: 1000010,
  DISK_FULL: 1000011,
  DATABASE_FULL: 1000012,
  NO_MAJORITY: 1000013,
  CONNECTION_REFUSED: 1000014,
  UNKNOWN_KEY: 1000015,
  OTHER_CLUSTER: 1000016,
  OLD_VERSION: 1000017,
  MISSING_ROLE: 1000018,
  READ_ONLY: 1000019,
  LAST_ADMIN: 1000020,
  LOCKED: 1000021,
  LEASE_LOST: 1000022,
  LEADER_CHANGED: 1000023,
  MAX_TIME: 1000024,
  MAX_MEMORY: 1000025,
  MAX_TEMP: 1000026,
  QUOTA: 1000027,
  SEVERAL_PARTITIONS: 1000028,
  MOVING: 1000029,
  DAMAGED: 1000030,
  NO_SUCH_STREAM: 1000031,
  NO_SUCH_CONSUMER: 1000032,
  STALE_RECEIPT: 1000033,
  CANNOT_CAPTURE: 1000034,
  NAME_IN_USE: 1000035,
});

const SQLITE_BUSY = 5;

/** An operation failed. The message says why and what to do; `code` is the name in debros.h. */
class DebrosError extends Error {
  constructor(message, code, reason = 0) {
    super(message);
    this.code = code;
    this.reason = reason;
  }

  /** The extended result code of SQLite; 0: it is not an error of SQLite. */
  get sqliteCode() {
    if (this.reason === Reason.LOCKED) {
      return SQLITE_BUSY;
    }
    return this.reason < Reason.RESULT_LOST ? this.reason : 0;
  }
}
DebrosError.prototype.name = 'DebrosError';

const NAMES = {
  ENOMEM: 'OutOfMemoryError',
  EINVAL: 'InvalidError',
  ESTATE: 'StateError',
  ECANCELED: 'CanceledError',
  ETIMEDOUT: 'TimedOutError',
  ENOTFOUND: 'NotFoundError',
  ELIMIT: 'LimitError',
  EUNREACHABLE: 'UnreachableError',
  EPROTO: 'ProtocolError',
  EAUTH: 'AuthenticationError',
  ENOTLEADER: 'NotLeaderError',
  EQUORUM: 'QuorumError',
  ESQL: 'SqlError',
  ECONFLICT: 'ConflictError',
  EIO: 'StorageError',
  EACCES: 'AccessError',
  EBUSY: 'BusyError',
  ENOSPC: 'NoSpaceError',
  EEXISTS: 'ExistsError',
  EINTERNAL: 'InternalError',
};

const classes = { DebrosError };
const byCode = {};
for (const [code, name] of Object.entries(NAMES)) {
  const Class = { [name]: class extends DebrosError {} }[name];
  Class.prototype.name = name;
  classes[name] = byCode[code] = Class;
}

/** A lock was lost while it was held: others may have taken it. */
class LockLostError extends DebrosError {}
LockLostError.prototype.name = 'LockLostError';
classes.LockLostError = LockLostError;

/** `count` messages of a stream were deleted unread. */
classes.GapError = class GapError extends DebrosError {};
classes.GapError.prototype.name = 'GapError';

/** The position in a stream is of another history, as after a restore. */
classes.ResyncError = class ResyncError extends DebrosError {};
classes.ResyncError.prototype.name = 'ResyncError';

/** Whether the transaction can succeed if it runs again. */
const mayRunAgain = (error) =>
  error?.code === 'ECONFLICT' && error.reason !== Reason.STALE_RECEIPT;

const MAX_STATUSES = 64;
const STATUSES =
  new Map(Array.from({ length: MAX_STATUSES }, (_, i) => [native.errorName(-i), -i]));

/** The negative status of debros.h. Any other exception is about a wrong argument. */
const statusOf = (error) => STATUSES.get(error.code) ?? STATUSES.get('EINVAL');

/** Creates the error for a negative status of debros.h. */
function makeError(status, detail, statement = 0, reason = 0) {
  const code = native.errorName(status);
  const Class = byCode[code] ?? DebrosError;
  const error = new Class(detail || native.errorText(status), code, reason);
  if (statement > 0) {
    error.statement = statement; // for a transaction: the failed statement, from 1
  }
  return error;
}

/** Converts an exception of the compiled part: an error of debros.h, or a wrong argument. */
function fromNative(thrown) {
  return typeof thrown?.status === 'number'
    ? makeError(thrown.status, thrown.message, thrown.statement, thrown.reason)
    : thrown;
}

module.exports = { mayRunAgain, classes, Reason, makeError, fromNative, statusOf };
