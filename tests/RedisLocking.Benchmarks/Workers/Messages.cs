using System.Text.Json.Serialization;
using RedisLocking.Benchmarks.Carts;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Registrations;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>
/// Represents a request to a worker process, sent as one line of JSON. Timestamps are <see cref="System.Diagnostics.Stopwatch"/> ticks, which
/// are comparable across the processes on a machine.
/// </summary>
[JsonDerivedType(typeof(ConnectRequest), "connect")]
[JsonDerivedType(typeof(AcquireRequest), "acquire")]
[JsonDerivedType(typeof(ReleaseRequest), "release")]
[JsonDerivedType(typeof(PingRequest), "ping")]
[JsonDerivedType(typeof(CompilationTimeRequest), "compilation-time")]
[JsonDerivedType(typeof(CpuTimeRequest), "cpu-time")]
[JsonDerivedType(typeof(StartInstanceRequest), "start-instance")]
[JsonDerivedType(typeof(ContendRequest), "contend")]
[JsonDerivedType(typeof(ArrivalsRequest), "arrivals")]
[JsonDerivedType(typeof(StartShopRequest), "start-shop")]
[JsonDerivedType(typeof(CartsRequest), "carts")]
[JsonDerivedType(typeof(HoldRequest), "hold")]
[JsonDerivedType(typeof(StartWaitersRequest), "begin-waiting")]
[JsonDerivedType(typeof(HeapGrowthRequest), "weigh-waiters")]
[JsonDerivedType(typeof(FreeLocksRequest), "free-locks")]
[JsonDerivedType(typeof(ServeWaitersRequest), "serve-waiters")]
[JsonDerivedType(typeof(WatchStoreRequest), "watch-store")]
[JsonDerivedType(typeof(WatchEtcdRequest), "watch-etcd")]
[JsonDerivedType(typeof(NextChangeRequest), "next-change")]
[JsonDerivedType(typeof(DeadlockRequest), "deadlock")]
internal abstract record WorkerRequest;

/// <summary>Represents a worker's reply, sent as one line of JSON.</summary>
[JsonDerivedType(typeof(DoneReply), "done")]
[JsonDerivedType(typeof(FailedReply), "failed")]
[JsonDerivedType(typeof(AcquiredReply), "acquired")]
[JsonDerivedType(typeof(ReleasedReply), "released")]
[JsonDerivedType(typeof(PingReply), "pong")]
[JsonDerivedType(typeof(NumberReply), "number")]
[JsonDerivedType(typeof(InstanceReply), "instance")]
[JsonDerivedType(typeof(ContendReply), "contended")]
[JsonDerivedType(typeof(ArrivalsReply), "arrived")]
[JsonDerivedType(typeof(CartsReply), "ordered")]
[JsonDerivedType(typeof(HoldReply), "held")]
[JsonDerivedType(typeof(ChangeReply), "changed")]
[JsonDerivedType(typeof(DeadlockReply), "deadlocked")]
internal abstract record WorkerReply;

internal sealed record DoneReply : WorkerReply;

/// <summary>A numeric reply whose meaning depends on the request.</summary>
internal sealed record NumberReply(double Value) : WorkerReply;

/// <summary>Reports the exception that a request caused.</summary>
internal sealed record FailedReply(string Exception) : WorkerReply;

/// <summary>Connects and creates a lock provider. This must be the first request. Sending it again replaces both.</summary>
/// <param name="Endpoint">The Redis endpoint, which the baselines also use.</param>
/// <param name="KeyPrefix">The prefix of all keys.</param>
/// <param name="Quorum">The servers for a quorum provider, or null to use the endpoint.</param>
internal sealed record ConnectRequest(string Endpoint, string KeyPrefix, IReadOnlyList<string>? Quorum = null) : WorkerRequest;

/// <summary>Returns the CPU time of the process in microseconds.</summary>
internal sealed record CpuTimeRequest : WorkerRequest;

/// <summary>Starts a <see cref="RegistrationApp"/> on PostgreSQL, which runs until the next <see cref="ConnectRequest"/>.</summary>
internal sealed record StartInstanceRequest(RegistrationGuard Guard, string ConnectionString) : WorkerRequest;

/// <summary>Reports the address of a started instance.</summary>
internal sealed record InstanceReply(Uri Address) : WorkerReply;

/// <summary>Waits for a lock and holds it until a <see cref="ReleaseRequest"/> arrives.</summary>
/// <param name="Name">The lock name.</param>
/// <param name="Participant">The name of the lock implementation.</param>
internal sealed record AcquireRequest(string Name, string Participant) : WorkerRequest;

/// <summary>Reports that the worker acquired the lock.</summary>
/// <param name="CalledAt">The timestamp of the acquire call.</param>
/// <param name="At">The timestamp at which the call returned.</param>
internal sealed record AcquiredReply(long CalledAt, long At) : WorkerReply;

/// <summary>Releases the held lock after a delay.</summary>
internal sealed record ReleaseRequest(TimeSpan After) : WorkerRequest;

/// <summary>Reports that the worker released the lock.</summary>
/// <param name="CalledAt">The timestamp of the release call.</param>
internal sealed record ReleasedReply(long CalledAt) : WorkerReply;

/// <summary>Sends a PING after an idle period.</summary>
internal sealed record PingRequest(TimeSpan After) : WorkerRequest;

/// <summary>Reports the round-trip time of a PING, in <see cref="System.Diagnostics.Stopwatch"/> ticks.</summary>
internal sealed record PingReply(long Ticks) : WorkerReply;

/// <summary>Requests the total JIT compilation time in seconds.</summary>
internal sealed record CompilationTimeRequest : WorkerRequest;

/// <summary>Starts waiters that compete for one lock.</summary>
/// <param name="Name">The lock name.</param>
/// <param name="Participant">The name of the lock implementation.</param>
/// <param name="Kinds">The lock kinds, from which each acquisition picks one at random.</param>
/// <param name="Waiters">The number of waiters.</param>
/// <param name="Work">How long each lease is held.</param>
/// <param name="StartAt">The timestamp at which all processes start.</param>
/// <param name="Length">The duration of the turn.</param>
internal sealed record ContendRequest(string Name, string Participant, IReadOnlyList<LockKind> Kinds, int Waiters, TimeSpan Work, long StartAt, TimeSpan Length)
    : WorkerRequest;

/// <summary>Reports the results of a <see cref="ContendRequest"/>.</summary>
/// <param name="Acquisitions">The number of acquisitions during the turn.</param>
/// <param name="Waits">The histogram of wait times. Unfinished waits are measured to the end of the turn.</param>
/// <param name="MaxWait">The longest wait.</param>
/// <param name="MaxWriterWait">The longest wait for a write lock.</param>
/// <param name="Holds">The intervals in which the lock was held. Empty if no work runs under the lock.</param>
internal sealed record ContendReply(long Acquisitions, Dictionary<int, long> Waits, long MaxWait, long MaxWriterWait, IReadOnlyList<RecordedHold> Holds)
    : WorkerReply;

/// <summary>Represents the interval between two timestamps in which a waiter held the lock.</summary>
internal sealed record RecordedHold(LockKind Kind, long From, long Until);

/// <summary>Starts callers that each request the same mutex once.</summary>
/// <param name="Name">The lock name.</param>
/// <param name="Participant">The name of the lock implementation.</param>
/// <param name="Arrivals">The callers, in the order of their arrival.</param>
/// <param name="Timeout">The maximum wait for the lock.</param>
internal sealed record ArrivalsRequest(string Name, string Participant, IReadOnlyList<Arrival> Arrivals, TimeSpan Timeout) : WorkerRequest;

/// <summary>Specifies the timestamp at which a caller requests the lock, and how long it holds the lock.</summary>
internal sealed record Arrival(long At, TimeSpan HoldTime);

/// <summary>Reports the results of an <see cref="ArrivalsRequest"/>.</summary>
/// <param name="Waits">The wait time of each caller, including those that timed out.</param>
/// <param name="Holds">The intervals in which the lock was held.</param>
internal sealed record ArrivalsReply(IReadOnlyList<long> Waits, IReadOnlyList<RecordedHold> Holds) : WorkerReply;

/// <summary>Starts the application that a <see cref="CartsRequest"/> with the same setup uses, unless it's already running.</summary>
internal sealed record StartShopRequest(CartSetup Setup) : WorkerRequest;

/// <summary>Starts callers that order random carts.</summary>
/// <param name="Setup">The setup of the application.</param>
/// <param name="Lines">The number of products in each cart.</param>
/// <param name="HotShare">The share of the carts that contain a hot product.</param>
/// <param name="Callers">The number of callers.</param>
/// <param name="Work">The time for which each handler waits, in addition to its database calls.</param>
/// <param name="StartAt">The timestamp at which all processes start.</param>
/// <param name="Length">The duration of the turn.</param>
internal sealed record CartsRequest(CartSetup Setup, int Lines, double HotShare, int Callers, TimeSpan Work, long StartAt, TimeSpan Length) : WorkerRequest;

/// <summary>Reports the results of a <see cref="CartsRequest"/>.</summary>
/// <param name="Holds">The intervals in which the handlers ran.</param>
/// <param name="MaxWait">The longest wait.</param>
internal sealed record CartsReply(IReadOnlyList<CartHold> Holds, long MaxWait) : WorkerReply;

/// <summary>Holds many locks with the default TTL and measures their cost.</summary>
/// <param name="Holding">How the locks are held.</param>
/// <param name="Count">The number of locks.</param>
/// <param name="Windows">The number of CPU measurements.</param>
/// <param name="Window">The duration of each measurement.</param>
internal sealed record HoldRequest(Holding Holding, int Count, int Windows, TimeSpan Window) : WorkerRequest;

/// <summary>Specifies how a <see cref="HoldRequest"/> holds its locks.</summary>
internal enum Holding
{
    /// <summary>Individual RedisLocking leases.</summary>
    Leases,

    /// <summary>RedisLocking leases that belong to one session.</summary>
    Session,

    /// <summary>The baseline, which uses a timer and a task per lock.</summary>
    TimerPerLease,
}

/// <summary>Reports the results of a <see cref="HoldRequest"/>.</summary>
/// <param name="CpuShares">The CPU usage in each window, as a fraction of one core.</param>
/// <param name="BytesPerLease">The heap growth per lease.</param>
/// <param name="Timers">The peak number of timers while the leases were held.</param>
/// <param name="TimersCreated">The number of timers created during the measurement.</param>
/// <param name="ScriptCalls">The number of script calls during the measurement, which are the renewals.</param>
/// <param name="Commands">The number of commands, including those in scripts.</param>
/// <param name="Lost">The number of leases that were lost.</param>
internal sealed record HoldReply(
    IReadOnlyList<double> CpuShares, double BytesPerLease, long Timers, long TimersCreated, long ScriptCalls, long Commands, int Lost)
    : WorkerReply;

/// <summary>Starts waiters, and replies while they're still waiting.</summary>
internal sealed record StartWaitersRequest(Awaited Awaited, int Waiters) : WorkerRequest;

/// <summary>Specifies what the idle waiters wait for.</summary>
internal enum Awaited
{
    DistinctLocks,

    OneSemaphore,

    Election,
}

/// <summary>Requests the heap growth in bytes since the waiters started.</summary>
internal sealed record HeapGrowthRequest : WorkerRequest;

/// <summary>Acquires and releases free locks sequentially for a duration, and returns the pairs per second.</summary>
internal sealed record FreeLocksRequest(TimeSpan Length) : WorkerRequest;

/// <summary>Makes each waiter release its lock as soon as it acquires it, and returns the number that acquired one.</summary>
internal sealed record ServeWaitersRequest : WorkerRequest;

/// <summary>Watches a key of a versioned store after a revision. A worker has one watch, which runs until the process exits.</summary>
internal sealed record WatchStoreRequest(string KeyPrefix, string Key, long After) : WorkerRequest;

/// <summary>Watches an etcd key instead of a store key.</summary>
internal sealed record WatchEtcdRequest(Uri Address, string Key) : WorkerRequest;

/// <summary>Waits for the watch's next change.</summary>
internal sealed record NextChangeRequest : WorkerRequest;

/// <summary>Reports a change that the watch received.</summary>
/// <param name="At">The timestamp at which the watch returned the change.</param>
internal sealed record ChangeReply(long At) : WorkerReply;

/// <summary>Starts tasks that acquire random pairs of locks sequentially.</summary>
/// <param name="Options">The provider's deadlock options.</param>
/// <param name="Locks">The number of locks to choose from.</param>
/// <param name="Tasks">The number of tasks.</param>
/// <param name="Wait">The maximum wait for a lock.</param>
/// <param name="StartAt">The timestamp at which all processes start.</param>
/// <param name="Length">The time after which tasks start no new waits.</param>
internal sealed record DeadlockRequest(DeadlockOptions Options, int Locks, int Tasks, TimeSpan Wait, long StartAt, TimeSpan Length) : WorkerRequest;

/// <summary>Reports the results of a <see cref="DeadlockRequest"/>.</summary>
/// <param name="CompletedPairs">The number of pairs completed during the turn.</param>
/// <param name="Waits">All waits for a second lock, and the failed waits for a first one.</param>
internal sealed record DeadlockReply(long CompletedPairs, IReadOnlyList<RecordedWait> Waits) : WorkerReply;

/// <summary>Represents one wait for a lock in the deadlock scenario.</summary>
/// <param name="Held">The lock that the task held during the wait, if any.</param>
/// <param name="Wanted">The lock that it waited for.</param>
/// <param name="From">The timestamp of the acquire call.</param>
/// <param name="Until">The timestamp at which the call returned or threw.</param>
/// <param name="Outcome">The result of the wait.</param>
internal sealed record RecordedWait(int? Held, int Wanted, long From, long Until, WaitOutcome Outcome);

internal enum WaitOutcome
{
    Acquired,

    /// <summary>The wait failed before its timeout.</summary>
    Interrupted,

    TimedOut,
}
