"""The rules of the house as tables: DESIGN's drawing, its fences and every exception.

tidy.py holds them against the sources and against the symbols of the archives. An
exception stands here with its reason or it does not exist.
"""

# ---- Tiers: the first level of libdebros/, from the bottom, and their folders --------

TIERS = {
    'common': ['base', 'crypto'],
    'net': ['multi', 'conn', 'quic', 'swarm', 'dht', 'gossip'],
    'services': ['access', 'seal', 'command', 'consensus', 'transfer', 'staging', 'sql', 'cluster',
                 'pubsub'],
    'node': ['group', 'frame', 'sessions', 'discovery', 'membership', 'messaging', 'client',
             'directory', 'health', 'requests', 'recovery', 'core'],
    'platform': ['os'],
    'disk': ['files', 'log', 'vfs', 'pages', 'db', 'snapshot', 'peer_cache', 'store'],
    'host': ['tls', 'driver', 'runtime', 'api'],
}
TIER_OF = {folder: tier for tier, folders in TIERS.items() for folder in folders}

# ---- Layers: whom a folder of libdebros/ may include ---------------------------------

BELOW_SWARM = ['base', 'crypto', 'multi', 'conn']
BELOW_NODE = BELOW_SWARM + ['swarm', 'consensus', 'dht', 'pubsub', 'sql', 'cluster',
                            'transfer', 'staging', 'access', 'command', 'gossip']
NODE = TIERS['node']
ABOVE_GROUP = [folder for folder in NODE if folder != 'group']

MAY_INCLUDE = {
    'base': [],
    'crypto': ['base'],
    'multi': ['base'],
    'conn': ['base', 'crypto', 'multi'],
    'quic': BELOW_SWARM,
    'seal': ['base', 'crypto', 'multi'],
    'access': ['base', 'crypto', 'multi'],
    'command': ['base', 'crypto', 'multi', 'access'],
    'swarm': BELOW_SWARM,
    'consensus': ['base', 'crypto'],
    'staging': ['base', 'consensus', 'command'],
    # Siblings: they meet in core/ and never include each other.
    'dht': BELOW_SWARM + ['swarm'],
    'gossip': BELOW_SWARM + ['swarm'],
    'pubsub': BELOW_SWARM + ['swarm', 'access'],
    'sql': BELOW_SWARM + ['swarm', 'consensus', 'staging', 'access', 'command'],
    'cluster': BELOW_SWARM + ['swarm', 'consensus', 'access', 'command'],
    'transfer': BELOW_SWARM,
    # A raft group reports events. It knows nothing of the node that it runs in.
    'group': BELOW_SWARM + ['swarm', 'access', 'command', 'consensus', 'sql', 'transfer',
                            'staging', 'cluster'],
    # Each folder of the node includes only those before it in TIERS.
    **{folder: BELOW_NODE + NODE[:NODE.index(folder)] for folder in ABOVE_GROUP},
    # Above the line: effects made real. driver/ and the rooms of the disk never include
    # each other; store/ joins the log and the databases, which do not know each other.
    'os': ['base'],
    'files': ['base'],
    'log': ['base', 'crypto', 'files'],
    'vfs': ['base', 'crypto', 'files'],
    'pages': ['base', 'crypto', 'command', 'files', 'vfs'],
    'db': ['base', 'crypto', 'multi', 'access', 'command', 'files', 'vfs', 'pages'],
    'snapshot': ['base', 'crypto', 'command', 'files', 'vfs', 'pages', 'db'],
    'peer_cache': ['base', 'files', 'vfs'],
    'store': ['base', 'crypto', 'multi', 'access', 'command', 'files', 'log', 'vfs', 'pages',
              'db', 'snapshot'],
    'tls': BELOW_SWARM + ['quic'],
    'driver': BELOW_SWARM + ['core'],
    'runtime': BELOW_NODE + NODE + ['seal', 'files', 'log', 'db', 'peer_cache', 'store', 'tls',
                                    'driver'],
    'api': BELOW_NODE + NODE + ['seal', 'files', 'log', 'vfs', 'db', 'store', 'tls', 'driver',
                                'runtime'],
}
MAY_INCLUDE |= {name: MAY_INCLUDE[name] + ['os'] for name in TIERS['disk'] + TIERS['host']}

# (folder, header) -> why this one header may be included all the same.
MAY_ALSO_INCLUDE = {
    ('multi', 'crypto/hash.h'): 'a multihash is a digest',
    ('multi', 'crypto/keypair.h'): 'a peer id is made of a public key',
    ('log', 'consensus/log_op.h'): 'the disk queue that log/ carries out',
    ('store', 'consensus/log_op.h'): 'the same, together with what the databases do',
    ('transfer', 'command/staged.h'): 'the jobs on staged pages',
    ('store', 'transfer/job.h'): 'the jobs on a snapshot\'s files',
    ('transfer', 'command/damage.h'): 'the limits of a want for damaged pages',
    ('store', 'transfer/want.h'): 'such a want',
    ('staging', 'transfer/job.h'): 'its pages are work for the bulk thread too',
    ('staging', 'transfer/window.h'): 'its windows grow like those of snapshots',
    ('peer_cache', 'dht/job.h'): 'what the node knows of the network, for its tables',
    ('snapshot', 'transfer/job.h'): 'the jobs on a snapshot\'s files',
    ('snapshot', 'transfer/message.h'): 'the limits of a chunk and of a window',
    ('snapshot', 'transfer/want.h'): 'the pages that a receiver wants and gets',
    ('snapshot', 'transfer/descriptor.h'): 'what a snapshot is made of',
    ('driver', 'files/clofork.h'): 'sockets that a forked child does not keep',
}

# Folders that hide their state -> the only headers that other folders may include.
ENTRANCES = {
    'group': ['group.h', 'status.h', 'quorum.h', 'export.h', 'scrub.h',
              'voters.h', 'versions/sqlite_builds.h'],
    'conn': ['session.h', 'limits.h', 'quic.h'],
    'quic': ['transport.h'],
    'tls': ['tls.h'],
}
# (file, header) -> why this one file may include another header of such a folder.
ENTRANCES_ALSO = {
    ('quic/internal.h', 'conn/negotiator.h'): 'QUIC is the other muxer',
    ('quic/streams.c', 'conn/window.h'): 'its windows grow like those of yamux',
    ('swarm/transport.c', 'conn/stack.h'): 'it chooses the session of a TCP connection',
}

# Headers that only folders above the line may include -> why.
ABOVE_THE_LINE_ONLY = {
    'crypto/system.h': 'the system\'s random source is handed in from above',
}

ABOVE_THE_LINE = TIERS['platform'] + TIERS['disk'] + TIERS['host']
BELOW_THE_LINE = [name for name in MAY_INCLUDE if name not in ABOVE_THE_LINE]

# Folders outside of libdebros/ that are clients: the headers of ours that they may see.
CLIENTS = {
    'cpp': r'debros\.h|debros/.*\.hpp',
    'cli': r'debros/debros\.hpp|db/(functions/supplied|backup/source(_schema)?)\.h|access/token_key\.h|'
           r'db/backup/(keys|label)\.h|cluster/schema\.h|vfs/page\.h|db/streams/tables\.h|'
           r'base/(outcome|reader)\.h|crypto/(box|hash|system)\.h|files/(journal|node_file)\.h|'
           r'crypto/digest\.h|files/calls_posix\.h|command/archive\.h|pages/replay\.h',  # each says why
    'gateway': r'debros\.h|base/outcome\.h',  # it writes answers straight from the library's results
    'examples': r'debros\.h|debros/debros\.hpp',
    'bindings': r'debros/debros\.hpp',
}

# The folders of cli/, from the bottom: each includes only those before it.
CLI_FOLDERS = ['config', 'output', 'sqltext', 'process', 'load', 'migrations', 'shell', 'doctor',
               'archive', 'commands']

# The gateway is a part of the program. It may include only these headers of cli/.
CLI_FOR_GATEWAY = ['byte_text.hpp', 'encoding.hpp', 'system.hpp']

# Folders whose files call each other only downwards: a circle of them is one large file.
# Each item is a group of folders that are looked at as one.
NO_CIRCLES = [NODE, ['gossip'], ['pubsub'], ['sql'], ['staging'],
              ['base'], ['crypto'], ['multi'], ['conn'], ['transfer'], ['cluster'], ['files'],
              ['vfs'], ['pages'], ['snapshot'], ['peer_cache'], ['store'],
              ['quic'], ['tls'], ['os'],
              ['seal'], ['access'], ['command'], ['driver'], ['runtime'], ['api']]

# ---- Fences: foreign headers and symbols, and where alone they may appear ------------

# They take no handle, or never one of the old SQLite (vfs/old_sqlite.h).
OWN_SQLITE_CALLS = (r'backup_\w+|config|errstr|free|libversion\w*|malloc(64)?|memory_used|'
                    r'initialize|mutex_\w+|open|preupdate_\w+|randomness|'
                    r'set_clientdata|sleep|\w+printf|str\w+|vfs_\w+')
ON_SQLITE = ['vfs', 'pages', 'db', 'snapshot', 'peer_cache', 'store']

# Only these folders know the operating system: threads and clocks, files, sockets.
ON_THE_SYSTEM = ['os', 'files', 'driver']

HEADER_FENCES = {
    'uv.h': ON_THE_SYSTEM,
    'jansson.h': ['runtime'],
    'sqlite3.h': ON_SQLITE + ['cli'],  # cli: files that users bring, and take away
    'pcre2.h': ['db'],
    'sodium.h': ['crypto'],
    'openssl/crypto.h': ['crypto'],
    'openssl/evp.h': ['crypto'],
    'raft.h': ['consensus'],
    'ngtcp2/ngtcp2.h': ['quic'],
    'ngtcp2/ngtcp2_crypto.h': ['tls'],
    'ngtcp2/ngtcp2_crypto_gnutls.h': ['tls'],
    'gnutls/abstract.h': ['tls', 'gateway'],
    'gnutls/gnutls.h': ['tls', 'gateway'],
    'gnutls/x509.h': ['tls', 'gateway'],
    'pthread.h': ['os'],
    'threads.h': [],  # os/thread.h is the one in use
    'uthash.h': ['base'],
    'protobuf-c/protobuf-c.h': ['base'],
    'yaml.h': [],  # a file is the program's business: cli/
}

SYMBOL_FENCES = {
    r'uv_': ON_THE_SYSTEM,
    r'sqlite3_': ON_SQLITE,
    r'(crypto|sodium|randombytes|EVP|OPENSSL|OSSL)_': ['crypto'],
    r'pcre2_': ['db'],
    r'raft_': ['consensus'],
    r'(gnutls|ngtcp2_crypto)_': ['tls'],
    r'ngtcp2_(?!crypto_)': ['quic', 'tls'],
    r'(pthread|thrd|mtx|cnd)_': ['os'],
    r'(malloc|calloc|realloc|reallocarray|free|strdup|strndup|asprintf|vasprintf)$': ['base'],
}

# What of the C library a folder below the line may include.
PURE_HEADERS = ['inttypes.h', 'limits.h', 'stdalign.h', 'stdarg.h', 'stdbool.h', 'stddef.h',
                'stdint.h', 'stdio.h', 'stdlib.h', 'string.h']
PURE_HEADERS_ALSO = {
    ('multi', 'arpa/inet.h'): 'text forms of IP addresses',
    ('multi', 'ws2tcpip.h'): 'the same on Windows',
    ('quic', 'ngtcp2/ngtcp2.h'): 'QUIC without I/O, clock or TLS',
    ('crypto', 'openssl/crypto.h'): 'a library context of our own',
    ('crypto', 'openssl/evp.h'): 'the cipher of large messages',
    ('crypto', 'wmmintrin.h'): 'CRC-32C in an x86-64 processor',
    ('crypto', 'cpuid.h'): 'whether an x86-64 processor has CRC-32C',
    ('crypto', 'arm_acle.h'): 'CRC-32C in an arm64 processor',
    ('crypto', 'sys/auxv.h'): 'whether an arm64 processor has CRC-32C',
    ('crypto', 'nmmintrin.h'): 'CRC-32C in the processor',
    ('crypto', 'immintrin.h'): 'CRC-32C in the processor',
    ('command', 'stdatomic.h'): 'job.h: a reader at work learns that nobody waits any more',
}

# What the other folders above the line may include: each of our systems has it.
PORTABLE_HEADERS = PURE_HEADERS + ['ctype.h', 'errno.h', 'float.h', 'math.h', 'stdatomic.h',
                                   'strings.h', 'time.h']
PORTABLE_HEADERS_ALSO = {
    ('tls', 'cpuid.h'): 'whether an x86-64 processor has AES',
    ('tls', 'sys/auxv.h'): 'whether an arm64 processor has AES',
}
# These come with portable headers, or with os/mutex.h. They are only for ON_THE_SYSTEM.
SYSTEM_CALLS = {r'clock_gettime|nanosleep|memmem|memrchr|sched_\w+|fopen|pthread_\w+': []}

# (folder, variable) -> why a folder below the line may have it.
VARIABLES = {('crypto', 'cpu_features'): 'it keeps the answer of CPUID, which never changes'}

# What an archive below the line may leave undefined, besides the layers that it may
# include: nothing that reads a clock, a file, a socket or a random source, no heap.
PURE_SYMBOLS = [
    r'mem(cpy|move|set|cmp|chr|rchr|mem)',
    r'str(len|nlen|cmp|ncmp|chr|rchr|str|spn|cspn|pbrk|casecmp|ncasecmp)',
    r'(__isoc(99|23)_)?strto(l|ll|ul|ull)',
    r'v?snprintf',
    r'qsort|bsearch',
    r'__(mem|str|v?snprintf)\w*_chk',  # the same, fortified
    r'__stack_chk_(fail|guard)|_GLOBAL_OFFSET_TABLE_|__tls_get_addr',
    r'protobuf_c_\w+|__assert_fail',   # what protoc-c generates
]
PURE_SYMBOLS_ALSO = {
    ('base', r'malloc|calloc|realloc|free'): 'base/alloc.c, the one door to the heap',
    ('base', r'abort|fprintf|__fprintf_chk|stderr'): 'base/check.c, when a check fails',
    ('crypto', r'(crypto|sodium|randombytes)_\w+'): 'libsodium',
    ('crypto', r'(EVP|OPENSSL|OSSL)_\w+'): 'libcrypto',
    ('crypto', r'getauxval'): 'crc32c.c asks for the processor\'s instruction',
    ('consensus', r'raft_\w+'): 'libraft',
    ('quic', r'ngtcp2_\w+'): 'ngtcp2',
    ('multi', r'inet_(pton|ntop)'): 'text forms of IP addresses',
}

# Calls that no source of libdebros/ makes, and the files that may. A file's own static
# function of such a name, and a member, are no such call.
BANNED_CALLS = {
    r'malloc|calloc|realloc|reallocarray|free|strdup|strndup': ['base/alloc.c'],
    r'sprintf|vsprintf|strcpy|strcat|gets|alloca|strtok|atoi|atol|atoll': [],
    r'printf|puts|putchar|vprintf|perror': [],
    r'rand|srand|random|srandom|drand48|arc4random\w*|getrandom|getentropy': [],
    r'assert': [],
    r'raft_\w+': ['consensus/step.c'],
}
# The same below the line only: time, files, sockets, processes, threads, environment.
BANNED_BELOW = {
    r'time|clock|gettimeofday|clock_gettime|localtime\w*|gmtime\w*|mktime|nanosleep|u?sleep': [],
    r'fopen|fdopen|fread|fwrite|fclose|open|openat|close|read|write|pread|pwrite|fsync': [],
    r'socket|bind|listen|accept|connect|send|recv|sendto|recvfrom|getaddrinfo|poll|select': [],
    r'fork|execv\w*|system|getenv|setenv|signal|sigaction|exit|_exit': [],
    r'abort|fprintf|fputs': ['base/check.c'],
    r'setlocale|strerror|strtod|strtof': [],
}

# ---- Shape --------------------------------------------------------------------------

MAX_FILES = 50  # side by side in one folder
MAX_COLUMNS = 90
MAX_FUNCTION_LINES = 60

# Sources that no machine of ours wrote by hand, or that are data.
NOT_OURS = ['subprojects/', 'test/vectors/', 'test/interop/node_modules/']

# Only command/feature_gates.[ch] may name a certain level, compare one, or spell a version.
LEVEL = r'(\w*feature_level(\.used|\(\w*\))?|dbr_agent_level\(\w*\)|DBR_(FEATURE|LEVEL)_\w+)'
COMPARISON = r' ([<>]=?|[=!]=)\s+'
LEVEL_DECISIONS = (rf'\b{LEVEL}{COMPARISON}\w*|{COMPARISON}[\w.>-]*?{LEVEL}(?![\w.])'
                   r'|\bDBR_FEATURE_(?!(FIRST|KNOWN|VERSION)\b)\w+')
AGENT_VERSION = r'"debros/\d'

# The prefixes of the keys in the table `cluster`, in SQL. `ns::` begins a row of an answer.
CLUSTER_KEYS = ("'(absent|at|away|emptied|ended|first|gone|handed|heir|invite|kept|lost|may|ns"
                "|operator|placement|sure|switched):(?!:)")
