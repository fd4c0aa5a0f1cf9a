using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Overview;

/// <summary>Tests the overview while a scan of the store takes longer than a request waits for it.</summary>
[Tier.System]
public sealed class SlowScanTests
{
    [Fact]
    public async Task Overview_returns_an_incomplete_result_during_a_long_scan()
    {
        await using var service = await StartAsync(() => new LockPage([], "more"));

        var overview = await service.Http.GetAsync("/v1/overview");

        overview.Json.GetProperty("isComplete").GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task Overview_returns_503_if_the_scan_is_slow_because_of_an_outage()
    {
        await using var service = await StartAsync(() => throw new LockUnavailableException("*", "Redis did not respond.", new TimeoutException()));

        (await service.Http.GetAsync("/v1/overview")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    private static Task<TestService> StartAsync(Func<LockPage> readPage) =>
        TestService.StartAsync("Development", [], services => services.AddSingleton<ILockAdministration>(new SlowAdministration(readPage)));

    private sealed class SlowAdministration(Func<LockPage> readPage) : ILockAdministration
    {
        public async ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            return readPage();
        }

        public ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<ForcedRelease?> ForceReleaseAsync(LockName name, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<IReadOnlyList<LockWait>> ListWaitsAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<JobPage> ListJobsAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<JobRetryOutcome> RetryJobAsync(
            LockName name, DateTimeOffset occurrence, int attempts, CancellationToken cancellationToken = default) => throw new NotSupportedException();
    }
}
