using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Telemetry;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests that lease handles and keys don't appear in logs or spans.</summary>
[Tier.Unit]
public sealed class SecretTests
{
    [Fact]
    public async Task Logs_contain_no_lease_handle_or_key()
    {
        var key = NewApiKey.Create();
        var app = LockService.Create(
        [
            "--environment", "Production", "--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Microsoft.AspNetCore.Routing=Information",
            "--Service:ApiKeys:0:Name=one", $"--Service:ApiKeys:0:Hash={key.Hash}", "--Service:ApiKeys:0:Scopes:0=admin", "--Service:AllowInMemory=true",
        ]);
        await using (app)
        {
            using var recorded = new RecordedLog();
            app.Services.GetRequiredService<ILoggerFactory>().AddProvider(recorded);
            await app.StartAsync().WithTestTimeout();
            using var anonymousClient = new ServiceClient(new Uri(app.Urls.First()));
            using var client = anonymousClient.WithApiKey(key.Key);
            var acquired = await client.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "secret-key"));

            // Send a renewal, a renewal with an invalid handle, a force-release, and a release of the lost lease.
            await client.PutAsync(acquired.Lease);
            await client.PutAsync(acquired.Lease + "x");
            await client.DeleteAsync("/v1/locks/a");
            await client.DeleteAsync(acquired.Lease);

            await app.StopAsync().WithTestTimeout();

            recorded.Lines.ShouldContain(line => line.Contains("force-released lock 'a'", StringComparison.Ordinal));
            recorded.Lines.ShouldContain(line => line.Contains("RequestPath:/v1/leases/*", StringComparison.Ordinal));
            recorded.Lines.ShouldAllBe(
                line => !line.Contains(acquired["lease"]) && !line.Contains(key.Key) && !line.Contains(key.Hash) && !line.Contains("secret-key"));
        }
    }

    [Theory]
    [InlineData("/v1/leases/AbC-9", "/v1/leases/*")]
    [InlineData("/v1/leases/AbC-9/value", "/v1/leases/*")]
    [InlineData("/V1/Leases/AbC-9", "/V1/Leases/*")]
    [InlineData("/v1/locks/a", "/v1/locks/a")]
    public void Lease_handle_is_redacted_from_the_path_of_a_request_span(string path, string expected)
    {
        using var span = new Activity("request");
        span.SetTag("url.path", path);
        using var processor = new RedactingSpanProcessor();

        processor.OnEnd(span);

        span.GetTagItem("url.path").ShouldBe(expected);
    }

    private sealed class RecordedLog : ILoggerProvider, ILogger, ISupportExternalScope
    {
        private IExternalScopeProvider _scopes = new LoggerExternalScopeProvider();

        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void SetScopeProvider(IExternalScopeProvider scopeProvider) => _scopes = scopeProvider;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var line = new StringBuilder($"{formatter(state, exception)} {exception}");
            _scopes.ForEachScope(static (scope, line) => line.Append(' ').Append(scope), line);
            lock (Lines)
                Lines.Add(line.ToString());
        }

        public void Dispose()
        {
            // There is nothing to dispose.
        }
    }
}
