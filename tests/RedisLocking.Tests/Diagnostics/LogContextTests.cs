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
        var network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        using var log = new ContextLog();
        var options = new RedisLockOptions { ConnectionString = network.Endpoint, OperationDeadline = TestTimeouts.ServerCall };
        var locks = DisposeAfterTest(new RedisLockProvider(options, loggerFactory: log));
        await locks.WarmUpAsync();

        var lease = await RunRequestAsync("acquire", () => locks.Mutex("order").AcquireAsync(TimeSpan.Zero));
        await RunRequestAsync("release", lease.ReleaseAsync);
        await Server.CliAsync("ACL", "SETUSER", "default", "-evalsha", "-eval");
        await Should.ThrowAsync<LockUnavailableException>(() => RunRequestAsync("fail", () => locks.Mutex("order").AcquireAsync(TimeSpan.Zero)));

        await Eventually.BecomesTrueAsync(() => log.Entries.Any(entry => entry.Level >= LogLevel.Warning), "the failure was logged");
        log.Entries.Select(entry => entry.Scope).Distinct().ShouldBe(["acquire", "release", "fail"], ignoreOrder: true);
        log.Entries.ShouldAllBe(entry => entry.Trace == entry.Scope);

        async Task<T> RunRequestAsync<T>(string request, Func<ValueTask<T>> call)
        {
            using var span = new Activity("request").AddBaggage("request", request).Start();
            using var scope = log.BeginScope(request);

            // A reply that arrives before it's awaited would be delivered on the caller's thread.
            network.HoldReplies();
            var result = call().AsTask();
            network.PassReplies();
            return await result.WithTestTimeout();
        }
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
