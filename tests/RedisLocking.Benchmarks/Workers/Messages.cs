using System.Text.Json.Serialization;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>What the tool asks of one of its worker processes, as a line of JSON. Times are ticks of <see cref="System.Diagnostics.Stopwatch"/>, the same clock in every process of a machine.</summary>
[JsonDerivedType(typeof(ConnectRequest), "connect")]
[JsonDerivedType(typeof(AcquireRequest), "acquire")]
[JsonDerivedType(typeof(ReleaseRequest), "release")]
[JsonDerivedType(typeof(PingRequest), "ping")]
[JsonDerivedType(typeof(CompilationTimeRequest), "compilation-time")]
[JsonDerivedType(typeof(ContendRequest), "contend")]
[JsonDerivedType(typeof(HoldRequest), "hold")]
[JsonDerivedType(typeof(BeginWaitingRequest), "begin-waiting")]
[JsonDerivedType(typeof(WeighWaitersRequest), "weigh-waiters")]
[JsonDerivedType(typeof(FreeLocksRequest), "free-locks")]
[JsonDerivedType(typeof(ServeWaitersRequest), "serve-waiters")]
[JsonDerivedType(typeof(WatchStoreRequest), "watch-store")]
[JsonDerivedType(typeof(WatchEtcdRequest), "watch-etcd")]
[JsonDerivedType(typeof(NextChangeRequest), "next-change")]
[JsonDerivedType(typeof(DeadlockRequest), "deadlock")]
internal abstract record WorkerRequest;

/// <summary>What a worker answers, as a line of JSON.</summary>
[JsonDerivedType(typeof(DoneReply), "done")]
[JsonDerivedType(typeof(FailedReply), "failed")]
[JsonDerivedType(typeof(AcquiredReply), "acquired")]
[JsonDerivedType(typeof(ReleasedReply), "released")]
[JsonDerivedType(typeof(PingReply), "pong")]
[JsonDerivedType(typeof(NumberReply), "number")]
[JsonDerivedType(typeof(ContendReply), "contended")]
[JsonDerivedType(typeof(HoldReply), "held")]
[JsonDerivedType(typeof(ChangeReply), "changed")]
[JsonDerivedType(typeof(DeadlockReply), "deadlocked")]
internal abstract record WorkerReply;

internal sealed record DoneReply : WorkerReply;

/// <summary>The request says what the number means.</summary>
internal sealed record NumberReply(double Value) : WorkerReply;

/// <summary>The request failed; this is the exception.</summary>
internal sealed record FailedReply(string Exception) : WorkerReply;

/// <summary>Connect, and make a provider. It is the first request; a later one replaces both.</summary>
/// <param name="Endpoint">Of the server, and of what the baselines use.</param>
/// <param name="KeyPrefix">Of all keys.</param>
/// <param name="Quorum">Servers instead of it for our locks; null: none.</param>
internal sealed record ConnectRequest(string Endpoint, string KeyPrefix, IReadOnlyList<string>? Quorum = null) : WorkerRequest;

/// <summary>Acquire the lock, waiting for it, and keep it until <see cref="ReleaseRequest"/>.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Participant">By whose lock.</param>
internal sealed record AcquireRequest(string Name, string Participant) : WorkerRequest;

/// <param name="AskedAt">When the acquire was called.</param>
/// <param name="At">When it had returned.</param>
internal sealed record AcquiredReply(long AskedAt, long At) : WorkerReply;

/// <summary>Hold on for so long, then release.</summary>
internal sealed record ReleaseRequest(TimeSpan After) : WorkerRequest;

/// <param name="CalledAt">When the release was called.</param>
internal sealed record ReleasedReply(long CalledAt) : WorkerReply;

/// <summary>Be idle for so long, then send a PING.</summary>
internal sealed record PingRequest(TimeSpan After) : WorkerRequest;

internal sealed record PingReply(long Ticks) : WorkerReply;

/// <summary>Tell for how many seconds the JIT compiler has worked.</summary>
internal sealed record CompilationTimeRequest : WorkerRequest;

/// <summary>Let waiters take one lock in turns, from a moment on.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Participant">By whose lock.</param>
/// <param name="Kinds">Each acquisition takes one of these, at random.</param>
/// <param name="Waiters">How many.</param>
/// <param name="Work">How long each lease is held.</param>
/// <param name="StartAt">When they all start, in every process.</param>
/// <param name="Length">How long they do.</param>
internal sealed record ContendRequest(string Name, string Participant, IReadOnlyList<LockKind> Kinds, int Waiters, TimeSpan Work, long StartAt, TimeSpan Length)
    : WorkerRequest;

/// <param name="Grants">Grants before the end.</param>
/// <param name="Waits">All waits. Those that the end cut short count until then.</param>
/// <param name="LongestWait">The longest of them.</param>
/// <param name="LongestWriterWait">The longest one for a write lock.</param>
/// <param name="Holds">Empty without work under the lock.</param>
internal sealed record ContendReply(long Grants, Dictionary<int, long> Waits, long LongestWait, long LongestWriterWait, IReadOnlyList<RecordedHold> Holds)
    : WorkerReply;

internal sealed record RecordedHold(LockKind Kind, long From, long Until);

/// <summary>Hold many locks of the default TTL for a while.</summary>
/// <param name="Holding">As what.</param>
/// <param name="Count">How many.</param>
/// <param name="Windows">How often the CPU is read.</param>
/// <param name="Window">How long each time.</param>
internal sealed record HoldRequest(Holding Holding, int Count, int Windows, TimeSpan Window) : WorkerRequest;

/// <summary>What a <see cref="HoldRequest"/> holds.</summary>
internal enum Holding
{
    /// <summary>Leases of ours.</summary>
    Leases,

    /// <summary>Leases of ours that belong to one session.</summary>
    Session,

    /// <summary>The baseline: a lock, a timer and a task each.</summary>
    TimerPerLease,
}

/// <param name="CpuShares">Of one core, by window.</param>
/// <param name="BytesPerLease">What the heap grew by, per lease.</param>
/// <param name="Timers">How many timers there were at most, while the leases were held.</param>
/// <param name="TimersCreated">How many were made meanwhile.</param>
/// <param name="ScriptCalls">How many scripts were called meanwhile, which is what renews.</param>
/// <param name="Commands">The same and what ran inside of the scripts.</param>
/// <param name="Lost">How many leases were not ours in the end.</param>
internal sealed record HoldReply(IReadOnlyList<double> CpuShares, double BytesPerLease, long Timers, long TimersCreated, long ScriptCalls, long Commands, int Lost)
    : WorkerReply;

/// <summary>Start waiters, and answer while they wait.</summary>
internal sealed record BeginWaitingRequest(Awaited Awaited, int Waiters) : WorkerRequest;

internal enum Awaited
{
    DistinctLocks,

    OneSemaphore,

    Election,
}

/// <summary>Tell by how many bytes the heap has grown since the waiters began.</summary>
internal sealed record WeighWaitersRequest : WorkerRequest;

/// <summary>Acquire and release free locks one by one for so long, and tell the pairs a second.</summary>
internal sealed record FreeLocksRequest(TimeSpan Length) : WorkerRequest;

/// <summary>Let each waiter release its lock as soon as it gets it, and tell how many got it.</summary>
internal sealed record ServeWaitersRequest : WorkerRequest;

/// <summary>Watch a key of a versioned store, after a revision. A worker has one watch, which ends with the process.</summary>
internal sealed record WatchStoreRequest(string KeyPrefix, string Key, long After) : WorkerRequest;

/// <summary>Watch a key of etcd instead, from now on.</summary>
internal sealed record WatchEtcdRequest(Uri Address, string Key) : WorkerRequest;

/// <summary>Wait until the watch has its next change.</summary>
internal sealed record NextChangeRequest : WorkerRequest;

/// <param name="At">When the watch returned the change.</param>
internal sealed record ChangeReply(long At) : WorkerReply;

/// <summary>Let tasks take random pairs of locks one by one.</summary>
/// <param name="Options">How their provider treats deadlocks.</param>
/// <param name="Locks">How many locks they choose from.</param>
/// <param name="Tasks">How many tasks there are.</param>
/// <param name="Wait">How long a task waits for a lock at most.</param>
/// <param name="StartAt">When they all start, in every process.</param>
/// <param name="Length">How long they begin new waits.</param>
internal sealed record DeadlockRequest(DeadlockOptions Options, int Locks, int Tasks, TimeSpan Wait, long StartAt, TimeSpan Length) : WorkerRequest;

/// <param name="InTime">Pairs that were completed before the end.</param>
/// <param name="Waits">All waits for a second lock, and the failed waits for a first one.</param>
internal sealed record DeadlockReply(long InTime, IReadOnlyList<RecordedWait> Waits) : WorkerReply;

/// <param name="Held">The lock that the task held during the wait, if any.</param>
/// <param name="Wanted">The lock that it waited for.</param>
/// <param name="From">When the acquire was called.</param>
/// <param name="Until">When it had returned or thrown.</param>
/// <param name="Outcome">How the wait ended.</param>
internal sealed record RecordedWait(int? Held, int Wanted, long From, long Until, WaitOutcome Outcome);

internal enum WaitOutcome
{
    Granted,

    /// <summary>The wait failed before its limit.</summary>
    Interrupted,

    TimedOut,
}
