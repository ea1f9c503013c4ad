import debros from './index.js';

export const {
  connect, init, startNode, Connection, Dht, Kv, Lock, Namespace, Node, Reason, Sealed,
  Subscription, Transaction, retryOnConflict, exportIdentity, httpTokenPeer, identity, newIdentity,
  DebrosError, OutOfMemoryError, InvalidError, StateError, CanceledError, TimedOutError,
  NotFoundError, LimitError, UnreachableError, ProtocolError, AuthenticationError,
  NotLeaderError, QuorumError, SqlError, ConflictError, StorageError, AccessError, BusyError,
  NoSpaceError, ExistsError, InternalError, LockLostError, GapError, ResyncError, StreamReader,
  Streams,
} = debros;
