using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Leases;

/// <summary>Verifies that the endpoint's cancellation token is linked directly to the lease, because the server might cancel its token late.</summary>
[Tier.Unit]
public sealed class AbortOnLossTests
{
    [Fact]
    public async Task An_endpoint_sees_the_loss_of_its_lease_before_the_server_aborts_the_request()
    {
        using var locks = new InMemoryLockProvider();
        var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var server = new FakeServer();
        var context = new DefaultHttpContext();
        context.Features.Set<IHttpRequestLifetimeFeature>(server);
        await using var abort = new AbortOnLoss(context, lease);
        context.RequestAborted.IsCancellationRequested.ShouldBeFalse();

        locks.Dispose(); // Disposing the provider causes its leases to be lost.

        (await server.WasCanceledAtAbort.Task.WithTestTimeout()).ShouldBeTrue();
        server.WasAbortedOnThreadPool.ShouldBeTrue("a server logs the abort, which must not occupy a thread that signals losses");
    }

    [Fact]
    public async Task RequestAborted_is_restored_when_AbortOnLoss_is_disposed()
    {
        using var locks = new InMemoryLockProvider();
        await using var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        using var server = new CancellationTokenSource();
        var context = new DefaultHttpContext { RequestAborted = server.Token };

        await using (new AbortOnLoss(context, lease))
            context.RequestAborted.ShouldNotBe(server.Token);

        context.RequestAborted.ShouldBe(server.Token);
    }

    private sealed class FakeServer : IHttpRequestLifetimeFeature
    {
        public TaskCompletionSource<bool> WasCanceledAtAbort { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken RequestAborted { get; set; }

        public bool WasAbortedOnThreadPool { get; private set; }

        public void Abort()
        {
            WasAbortedOnThreadPool = Thread.CurrentThread.IsThreadPoolThread;
            WasCanceledAtAbort.TrySetResult(RequestAborted.IsCancellationRequested);
        }
    }
}
