// The table of the census: each name of the pinned runtimes is in one group, of one of four classes.
// A key of `names` is the owner of the names, and may limit them to one runtime. The `example` of a
// group that is warned of must cause the warning with the group's `code`.
import { AsyncResource } from "node:async_hooks";
import { execFile } from "node:child_process";
import { generateKeySync } from "node:crypto";
import dgram from "node:dgram";
import { once } from "node:events";
import http2 from "node:http2";
import https from "node:https";
import net from "node:net";
import process from "node:process";
import tls from "node:tls";
import { promisify } from "node:util";

/** Runs a child process once `gate` has resolved. It is bound outside all runs. */
const childAfter = AsyncResource.bind((gate) => gate.then(() => promisify(execFile)("true")));

/** The child starts only after the timer, so the timer overtakes it on a machine of any speed. */
const raceWithChild = (cluster) => childAfter(cluster.sleep(1_000)).then(Date.now);

/** Starts a real server that closes each connection. It is bound outside all runs. */
const listen = AsyncResource.bind(async () => {
  const server = net.createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  return server;
});

async function withPort(use) {
  const server = await listen();
  await use(server.address().port).finally(() => server.close());
}

const failureOf = (stream) => new Promise((end) => stream.on("error", () => {}).on("close", end));

function requestOverHttp2(port) {
  return http2.connect(`http://127.0.0.1:${port}`).on("error", () => {}).request();
}

const bind = AsyncResource.bind(async () => {
  const socket = dgram.createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  return socket;
});

async function sendDatagram() {
  const socket = await bind();
  await new Promise((sent) => socket.send("tea", socket.address().port, "127.0.0.1", sent));
  socket.close();
}

async function upgrade() {
  const server = Deno.serve({ port: 3000, onListen() {} }, (request) => {
    try {
      return Deno.upgradeWebSocket(request).response;
    } catch {
      return new Response();
    }
  });
  await fetch("http://localhost:3000").finally(() => server.shutdown());
}

async function enqueue() {
  const kv = await Deno.openKv(":memory:");
  await kv.enqueue("tea").finally(() => kv.close());
}

export const TABLE = [
  {
    is: "simulated",
    why: "Timers and clocks follow virtual time.",
    names: {
      globalThis: `Date AbortSignal queueMicrotask clearImmediate clearInterval clearTimeout
        setImmediate setInterval setTimeout`,
      modules: "timers timers/promises",
      "Temporal.Now": "instant plainDateISO plainDateTimeISO plainTimeISO zonedDateTimeISO",
      Intl: "DateTimeFormat",
      performance: "now timeOrigin mark measure",
      process: "hrtime uptime",
      "node:os": "uptime",
      Deno: "osUptime",
    },
  },
  {
    is: "simulated",
    why: "Random numbers follow from the seed.",
    names: {
      globalThis: "Math",
      crypto: "getRandomValues randomUUID",
      "node:crypto": `getRandomValues randomBytes randomFill randomFillSync randomInt randomUUID
        pseudoRandomBytes prng rng`,
      "node:crypto in Node.js": "randomUUIDv7",
    },
  },
  {
    is: "simulated",
    why: "Servers and connections live in memory. Any other address causes a warning.",
    names: {
      globalThis: "fetch",
      modules: "http net",
      Deno: "serve",
    },
  },
  {
    is: "simulated",
    why: "Exits and signals reach only simulated processes.",
    names: {
      "globalThis in Deno": "addEventListener removeEventListener",
      process: `exit kill addListener emit listenerCount listeners off on prependListener
        rawListeners removeAllListeners removeListener`,
      Deno: "exit kill addSignalListener removeSignalListener",
    },
  },
  {
    is: "warned of",
    why: "Work outside the JavaScript thread races with virtual time.",
    code: "race",
    example: raceWithChild,
    names: {
      globalThis: "MessageChannel MessagePort BroadcastChannel",
      "globalThis in Deno": `Worker Lock LockManager caches Cache CacheStorage FileReader
        createImageBitmap OffscreenCanvas GPU GPUAdapter GPUAdapterInfo GPUBindGroup
        GPUBindGroupLayout GPUBuffer GPUBufferUsage GPUCanvasContext GPUColorWrite GPUCommandBuffer
        GPUCommandEncoder GPUCompilationInfo GPUCompilationMessage GPUComputePassEncoder
        GPUComputePipeline GPUDevice GPUDeviceLostInfo GPUError GPUInternalError GPUMapMode
        GPUOutOfMemoryError GPUPipelineError GPUPipelineLayout GPUQuerySet GPUQueue GPURenderBundle
        GPURenderBundleEncoder GPURenderPassEncoder GPURenderPipeline GPUSampler GPUShaderModule
        GPUShaderStage GPUSupportedFeatures GPUSupportedLimits GPUTexture GPUTextureUsage
        GPUTextureView GPUUncapturedErrorEvent GPUValidationError`,
      modules: `child_process cluster dns dns/promises inspector inspector/promises readline
        readline/promises repl tty worker_threads`,
      "modules in Node.js": "ffi",
      navigator: "locks",
      "navigator in Deno": "gpu",
      Atomics: "waitAsync",
      WebAssembly: "compileStreaming instantiateStreaming",
      process: "stdin openStdin",
      "node:fs": "watch watchFile openAsBlob Utf8Stream",
      "node:fs in Deno": "watchPromise readFilePromise readlinkPromise readvPromise",
      "node:fs/promises": "watch",
      "node:zlib in Node.js": "ZipBuffer ZipEntry ZipFile createZipArchive zipFiles",
      Deno: `Command ChildProcess Process run spawn spawnAndWait bundle dlopen UnsafeCallback
        UnsafeFnPointer UnsafePointer UnsafePointerView UnsafeWindowSurface jupyter
        QuicBidirectionalStream QuicConn QuicEndpoint QuicIncoming QuicListener QuicReceiveStream
        QuicSendStream serveHttp startTls upgradeWebTransport resolveDns stdin stdout stderr watchFs
        webgpu`,
      "Deno.Kv": "listenQueue",
    },
  },
  {
    is: "waited for",
    why: "Virtual time stands still during a call on a regular file.",
    names: {
      "node:fs": `access appendFile chmod chown close copyFile cp exists fchmod fchown fdatasync
        fstat fsync ftruncate futimes glob lchown link lstat lutimes mkdir mkdtemp open opendir read
        readFile readdir readlink readv realpath rename rm rmdir stat statfs symlink truncate unlink
        utimes write writeFile writev Dir createReadStream createWriteStream ReadStream
        WriteStream`,
      "node:fs in Node.js": "mkstemp FileReadStream FileWriteStream",
      "node:fs/promises": `access appendFile chmod chown copyFile cp glob lchmod lchown link lstat
        lutimes mkdir mkdtemp mkdtempDisposable open opendir readdir readFile readlink realpath
        rename rm rmdir stat statfs symlink truncate unlink utimes writeFile`,
      "node:fs/promises in Node.js": "mkstemp",
      Deno: `chmod chown copyFile create link lstat makeTempDir makeTempFile mkdir open readDir
        readFile readLink readTextFile realPath remove rename stat symlink truncate utime writeFile
        writeTextFile FsFile`,
    },
  },
  {
    is: "waited for",
    why: "Virtual time stands still during a call of Deno KV.",
    names: {
      Deno: "openKv KvListIterator",
      "Deno.Kv": "get getMany set delete list watch",
      "Deno.AtomicOperation": "commit",
    },
  },
  {
    is: "waited for",
    why: "Virtual time stands still during cryptography, compression and compilation.",
    names: {
      globalThis: "CompressionStream DecompressionStream",
      "crypto.subtle": `decapsulateBits decapsulateKey decrypt deriveBits deriveKey digest
        encapsulateBits encapsulateKey encrypt exportKey generateKey getPublicKey importKey sign
        unwrapKey verify wrapKey`,
      "node:crypto": `checkPrime diffieHellman generateKey generateKeyPair generatePrime hkdf pbkdf2
        scrypt sign verify`,
      "node:crypto in Node.js": "argon2 decapsulate encapsulate",
      "node:zlib": `BrotliCompress brotliCompress BrotliDecompress brotliDecompress
        createBrotliCompress createBrotliDecompress createDeflate createDeflateRaw createGunzip
        createGzip createInflate createInflateRaw createUnzip createZstdCompress
        createZstdDecompress deflate Deflate deflateRaw DeflateRaw gunzip Gunzip gzip Gzip Inflate
        inflate InflateRaw inflateRaw unzip Unzip zstdCompress ZstdCompress zstdDecompress
        ZstdDecompress`,
      WebAssembly: "compile instantiate",
    },
  },
  {
    is: "warned of",
    why: "These clients use real sockets.",
    code: "real-socket",
    example: () =>
      withPort((port) =>
        Deno.connect({ hostname: "127.0.0.1", port }).then((socket) => socket.close())
      ),
    names: {
      "globalThis in Deno": "WebSocketStream WebTransport EventSource",
      Deno: "connect connectTls connectQuic",
    },
  },
  {
    is: "warned of",
    why: "UDP uses real sockets.",
    code: "real-socket",
    example: sendDatagram,
    names: {
      modules: "dgram",
    },
  },
  {
    is: "warned of",
    why: "HTTP/2 uses real sockets.",
    code: "real-socket",
    example: () => withPort((port) => failureOf(requestOverHttp2(port))),
    names: {
      modules: "http2",
    },
  },
  {
    is: "warned of",
    why: "HTTPS uses real sockets.",
    code: "real-socket",
    example: () => withPort((port) => failureOf(https.get(`https://127.0.0.1:${port}`))),
    names: {
      modules: "https",
    },
  },
  {
    is: "warned of",
    why: "TLS uses real sockets.",
    code: "real-socket",
    example: () => withPort((port) => failureOf(tls.connect(port, "127.0.0.1"))),
    names: {
      modules: "tls",
    },
  },
  {
    is: "warned of",
    why: "A WebSocket to a server outside the run uses a real socket.",
    code: "real-socket",
    example: () => withPort((port) => once(new WebSocket(`ws://127.0.0.1:${port}`), "error")),
    names: {
      globalThis: "WebSocket",
    },
  },
  {
    is: "warned of",
    why: "These servers open real ports.",
    code: "real-port",
    example: () => Deno.listen({ hostname: "127.0.0.1", port: 0 }).close(),
    names: {
      Deno: "listen listenTls listenDatagram",
    },
  },
  {
    is: "warned of",
    why: "A server in memory cannot hand its connection to a WebSocket.",
    code: "websocket",
    example: upgrade,
    names: {
      Deno: "upgradeWebSocket",
    },
  },
  {
    is: "warned of",
    why: "Cron jobs, queues and the expiry of keys follow the real clock.",
    code: "real-clock",
    example: enqueue,
    names: {
      Deno: "cron",
      "Deno.Kv": "enqueue",
      "Deno.AtomicOperation": "enqueue set mutate",
    },
  },
  {
    is: "warned of",
    why: "These keep real randomness or the real clock, which shows when a second run sends " +
      "something else. The manual lists them.",
    code: "not-repeatable",
    example: () => generateKeySync("hmac", { length: 64 }).export().toString("hex"),
    names: {
      globalThis: "Event File FormData PerformanceMark",
      modules: "sqlite vm wasi",
      "node:crypto": `generateKeySync generateKeyPairSync generatePrimeSync createDiffieHellman
        createDiffieHellmanGroup createECDH createSign DiffieHellman DiffieHellmanGroup ECDH Sign
        getDiffieHellman publicEncrypt`,
      "node:fs": "mkdtempDisposableSync mkdtempSync",
      "node:fs in Node.js": "mkstempSync",
      Deno: "makeTempDirSync makeTempFileSync",
    },
  },
  {
    is: "warned of",
    why: "These measure the real machine, which shows when a second run sends something else. " +
      "The manual lists them.",
    code: "not-repeatable",
    example: () => JSON.stringify(process.cpuUsage()),
    names: {
      modules: "perf_hooks v8",
      performance: "eventLoopUtilization nodeTiming timerify toJSON",
      process: `availableMemory cpuUsage threadCpuUsage memoryUsage resourceUsage
        getActiveResourcesInfo report`,
      "node:os": "cpus freemem loadavg",
      Deno: "cpuUsage loadavg memoryUsage systemMemoryInfo",
    },
  },
  {
    is: "harmless",
    why: "A synchronous call ends before virtual time can pass.",
    names: {
      globalThis: "localStorage sessionStorage Storage",
      "globalThis in Deno": "alert confirm prompt",
      "node:fs": `accessSync appendFileSync chmodSync chownSync closeSync copyFileSync cpSync
        existsSync fchmodSync fchownSync fdatasyncSync fstatSync fsyncSync ftruncateSync futimesSync
        globSync lchmodSync lchownSync linkSync lstatSync lutimesSync mkdirSync opendirSync openSync
        readdirSync readFileSync readlinkSync readSync readvSync realpathSync renameSync rmdirSync
        rmSync statfsSync statSync symlinkSync truncateSync unlinkSync utimesSync writeFileSync
        writeSync writevSync unwatchFile`,
      "node:fs in Node.js": "openAsBlobSync",
      "node:fs in Deno": "SyncWriteStream",
      "node:crypto": "checkPrimeSync hkdfSync pbkdf2Sync scryptSync",
      "node:crypto in Node.js": "argon2Sync",
      "node:zlib": `brotliCompressSync brotliDecompressSync deflateRawSync deflateSync gunzipSync
        gzipSync inflateRawSync inflateSync unzipSync zstdCompressSync zstdDecompressSync`,
      "node:zlib in Node.js": "createZipArchiveSync",
      Deno: `chmodSync chownSync copyFileSync createSync linkSync lstatSync mkdirSync openSync
        readDirSync readFileSync readLinkSync readTextFileSync realPathSync removeSync renameSync
        spawnAndWaitSync statSync symlinkSync truncateSync utimeSync writeFileSync
        writeTextFileSync`,
      "Deno.Kv": "close",
      Atomics: `add and compareExchange exchange isLockFree load notify or pause store sub wait
        xor`,
    },
  },
  {
    is: "harmless",
    why: "These are other names for objects whose members are classed here.",
    names: {
      globalThis: "global Crypto SubtleCrypto Performance Navigator",
      "globalThis in Deno": "self Window",
      modules: "process",
      "node:crypto": "subtle webcrypto",
      "node:fs": "promises",
      process: "getBuiltinModule",
    },
  },
  {
    is: "harmless",
    why: "These need a client, a server or an entry that is classed above.",
    names: {
      globalThis: `PerformanceEntry PerformanceMeasure PerformanceObserver
        PerformanceObserverEntryList`,
      "globalThis in Node.js": "PerformanceResourceTiming",
      "globalThis in Deno": `WebTransportBidirectionalStream WebTransportDatagramDuplexStream
        WebTransportError WebTransportReceiveStream WebTransportSendGroup WebTransportSendStream
        WebSocketError`,
      performance: `clearMarks clearMeasures clearResourceTimings getEntries getEntriesByName
        getEntriesByType markResourceTiming setResourceTimingBufferSize`,
      "performance in Node.js": "onresourcetimingbufferfull",
      Deno: "HttpClient createHttpClient refTimer unrefTimer",
      "Deno.Kv": "atomic commitVersionstamp",
      "Deno.AtomicOperation": "check delete max min sum then",
    },
  },
  {
    is: "harmless",
    why: "These belong to the test runner, or only report to it.",
    names: {
      globalThis: "console",
      "globalThis in Deno": `reportError onbeforeunload onerror onload onunhandledrejection
        onunload`,
      modules: `assert assert/strict async_hooks console diagnostics_channel domain module test
        test/reporters trace_events`,
      process: `stdout stderr emitWarning hasUncaughtExceptionCaptureCallback
        setUncaughtExceptionCaptureCallback exitCode`,
      "process in Node.js": "addUncaughtExceptionCaptureCallback domain",
      Deno: "test bench lint telemetry exitCode",
    },
  },
  {
    is: "harmless",
    why: "These end or replace the test runner, which no server does as part of its work.",
    names: {
      "globalThis in Deno": "close closed",
      process: "abort reallyExit",
      "process in Node.js": "execve",
    },
  },
  {
    is: "harmless",
    why: "These describe or configure the real process and its machine, alike in every run.",
    names: {
      "globalThis in Deno": "location Location name nodeBootstrap NavigatorUAData",
      modules: "constants",
      "modules in Node.js": "sea",
      navigator: "hardwareConcurrency language languages platform userAgent",
      "navigator in Deno": "userAgentData",
      process: `allowedNodeEnvironmentFlags arch argv argv0 binding chdir config constrainedMemory
        cwd debugPort dlopen env execArgv execPath features getegid geteuid getgid getgroups getuid
        loadEnvFile moduleLoadList pid platform ppid release setegid seteuid setgid
        setSourceMapsEnabled setuid sourceMapsEnabled title umask version versions`,
      "process in Node.js": "finalization initgroups ref setgroups unref",
      "process in Deno": "mainModule noDeprecation",
      "node:os": `arch availableParallelism constants devNull endianness EOL getPriority homedir
        hostname machine networkInterfaces platform release setPriority tmpdir totalmem type
        userInfo version`,
      "Temporal.Now": "timeZoneId",
      Deno: `args build chdir consoleSize cwd env execPath gid hostname internal isatty mainModule
        networkInterfaces noColor osRelease permissions pid ppid uid umask version Permissions
        PermissionStatus`,
    },
  },
  {
    is: "harmless",
    why: "These only compute, or pass data on within one turn.",
    names: {
      globalThis: `AbortController AggregateError Array ArrayBuffer AsyncDisposableStack atob BigInt
        BigInt64Array BigUint64Array Blob Boolean btoa Buffer ByteLengthQueuingStrategy CloseEvent
        CountQueuingStrategy CryptoKey CustomEvent DataView decodeURI decodeURIComponent
        DisposableStack DOMException encodeURI encodeURIComponent Error ErrorEvent escape eval
        EvalError EventTarget FinalizationRegistry Float16Array Float32Array Float64Array
        Function Headers Infinity Int16Array Int32Array Int8Array isFinite isNaN Iterator JSON Map
        MessageEvent NaN Number Object parseFloat parseInt Promise Proxy QuotaExceededError
        RangeError ReadableByteStreamController ReadableStream ReadableStreamBYOBReader
        ReadableStreamBYOBRequest ReadableStreamDefaultController ReadableStreamDefaultReader
        ReferenceError Reflect RegExp Request Response Set SharedArrayBuffer String structuredClone
        SuppressedError Symbol SyntaxError TextDecoder TextDecoderStream TextEncoder
        TextEncoderStream TransformStream TransformStreamDefaultController TypeError Uint16Array
        Uint32Array Uint8Array Uint8ClampedArray undefined unescape URIError URL URLPattern
        URLSearchParams WeakMap WeakRef WeakSet WritableStream WritableStreamDefaultController
        WritableStreamDefaultWriter`,
      "globalThis in Deno": `DOMMatrix DOMMatrixReadOnly DOMPoint DOMPointReadOnly DOMQuad DOMRect
        DOMRectReadOnly ImageBitmap ImageBitmapRenderingContext ImageData ProgressEvent
        PromiseRejectionEvent`,
      modules: `buffer events path path/posix path/win32 punycode querystring stream
        stream/consumers stream/promises stream/web string_decoder sys url util util/types`,
      Deno: "errors inspect KvU64 SeekMode",
      "node:crypto": `Certificate Cipheriv constants createCipheriv createDecipheriv createHash
        createHmac createPrivateKey createPublicKey createSecretKey createVerify Decipheriv
        getCipherInfo getCiphers getCurves getFips getHashes Hash hash Hmac KeyObject privateDecrypt
        privateEncrypt publicDecrypt secureHeapUsed setEngine setFips timingSafeEqual Verify
        X509Certificate`,
      "node:crypto in Node.js": "createMac fips getMacs parsePKCS12",
      "node:fs": "constants Dirent lchmod Stats",
      "node:fs in Deno": "BigIntStats CFISBIS convertFileInfoToBigIntStats convertFileInfoToStats",
      "node:fs/promises": "constants",
      process: "nextTick",
      Intl: `Collator DisplayNames DurationFormat getCanonicalLocales ListFormat Locale NumberFormat
        PluralRules RelativeTimeFormat Segmenter supportedValuesOf`,
      Temporal: `Duration Instant PlainDate PlainDateTime PlainMonthDay PlainTime PlainYearMonth
        ZonedDateTime`,
      WebAssembly: `CompileError Exception Global Instance JSTag LinkError Memory Module promising
        RuntimeError SuspendError Suspending Table Tag validate`,
      "node:zlib": "codes constants crc32",
      "node:zlib in Node.js": "crc32c getMaxZipContentSize setMaxZipContentSize",
    },
  },
];
