using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

/// <summary>Verifies that the log entries about a call have the scope and the trace of its caller.</summary>
[Tier.System]
public sealed class LogContextTests : DedicatedRedisTestBase
{
    [Fact]
    public async Task Entries_for_an_acquisition_a_release_and_a_failure_have_the_scope_and_trace_of_their_request()
    {
        var (mutex, requests) = await StartAsync();

        var lease = await requests.RunAsync("acquire", () => mutex.AcquireAsync(TimeSpan.Zero));
        await requests.RunAsync("release", lease.ReleaseAsync);
        await Server.CliAsync("ACL", "SETUSER", "default", "-evalsha", "-eval");
        await Should.ThrowAsync<LockUnavailableException>(() => requests.RunAsync("fail", () => mutex.AcquireAsync(TimeSpan.Zero)));

        var entries = requests.Log.Entries;
        await Eventually.BecomesTrueAsync(() => entries.Any(entry => entry.Level >= LogLevel.Warning), "the failure was logged");
        entries.Select(entry => entry.Scope).Distinct().ShouldBe(["acquire", "release", "fail"], ignoreOrder: true);
        entries.ShouldAllBe(entry => entry.Trace == entry.Scope);
    }

    [Fact]
    public async Task Acquisition_that_starts_as_soon_as_a_release_completes_is_logged_in_its_own_scope()
    {
        var (mutex, requests) = await StartAsync();
        var lease = await requests.RunAsync("acquire", () => mutex.AcquireAsync(TimeSpan.Zero));

        await using var nextLease = await requests.RunAsync("release", () => new ValueTask<ILockLease>(ReleaseAndAcquireAsync()));

        requests.Log.Entries.Select(entry => entry.Scope).ShouldBe(["acquire", "release", "next"]);

        Task<ILockLease> ReleaseAndAcquireAsync() => lease.ReleaseAsync().AsTask()
            .ContinueWith(_ => AcquireNextAsync(), CancellationToken.None, TaskContinuationOptions.None, new InlineScheduler())
            .Unwrap();

        Task<ILockLease> AcquireNextAsync() => requests.RunAsync("next", () => mutex.AcquireAsync(TimeSpan.Zero));
    }

    private async Task<(IDistributedLock Mutex, Requests Requests)> StartAsync()
    {
        var network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        var log = new ContextLog();
        var options = new RedisLockOptions { ConnectionString = network.Endpoint, OperationDeadline = TestTimeouts.ServerCall };
        var locks = DisposeAfterTest(new RedisLockProvider(options, loggerFactory: log));
        await locks.WarmUpAsync();
        return (locks.Mutex("order"), new Requests(network, log));
    }

    /// <summary>Runs each call in a separate log scope and trace.</summary>
    private sealed record Requests(TcpProxy Network, ContextLog Log)
    {
        public async Task<T> RunAsync<T>(string request, Func<ValueTask<T>> call)
        {
            using var span = new Activity("request").AddBaggage("request", request).Start();
            using var scope = Log.BeginScope(request);

            // A reply that arrives before it's awaited would be delivered on the caller's thread.
            Network.HoldReplies();
            var result = call().AsTask();
            Network.PassReplies();
            return await result.WithTestTimeout();
        }
    }

    /// <summary>Runs a continuation before the thread that has completed its task can continue, as if that thread were preempted.</summary>
    private sealed class InlineScheduler : TaskScheduler
    {
        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }

    private sealed record Entry(LogLevel Level, string Message, string? Scope, string? Trace);

    /// <summary>Records the entries that mention the lock, together with the context in which they were logged.</summary>
    private sealed class ContextLog : ILoggerFactory, ILogger
    {
        private readonly LoggerExternalScopeProvider _scopes = new();

        public ConcurrentQueue<Entry> Entries { get; } = new();

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var message = formatter(state, exception);
            if (!message.Contains("order", StringComparison.Ordinal))
                return;

            string? innermostScope = null;
            _scopes.ForEachScope((scope, _) => innermostScope = scope as string, state: 0);
            Entries.Enqueue(new Entry(logLevel, message, innermostScope, Activity.Current?.GetBaggageItem("request")));
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => _scopes.Push(state);

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
            // The log has no resources.
        }
    }
}
