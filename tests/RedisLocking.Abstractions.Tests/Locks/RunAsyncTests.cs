using System.Diagnostics.CodeAnalysis;
using NSubstitute;
using NSubstitute.ExceptionExtensions;

namespace RedisLocking.Abstractions.Tests.Locks;

/// <summary>Uses mocks to test the convenience methods: which calls they make on a lock and its lease, and how they handle each result.</summary>
[SuppressMessage("Reliability", "CA2012", Justification = "A call that configures or verifies a mock has no value task to await.")]
[Tier.Unit]
public sealed class RunAsyncTests : IDisposable
{
    private static readonly LockName Name = "nightly-report";

    private readonly CancellationTokenSource _lost = new();
    private readonly ILockLease _lease = Substitute.For<ILockLease>();
    private readonly IDistributedLock _lock = Substitute.For<IDistributedLock>();

    public RunAsyncTests()
    {
        _lease.Name.Returns(Name);
        _lease.Lost.Returns(_lost.Token);
        _lease.ReleaseAsync().Returns(new ValueTask<bool>(true));
        _lock.Name.Returns(Name);
        _lock.TryAcquireAsync(default, default).ReturnsForAnyArgs(new ValueTask<ILockLease?>(_lease));
        _lock.AcquireAsync(default, default).ReturnsForAnyArgs(new ValueTask<ILockLease>(_lease));
    }

    public void Dispose() => _lost.Dispose();

    [Fact]
    public async Task TryAcquireAsync_without_a_wait_makes_one_attempt()
    {
        using var caller = new CancellationTokenSource();

        (await _lock.TryAcquireAsync(caller.Token)).ShouldBeSameAs(_lease);

        await _lock.Received(1).TryAcquireAsync(TimeSpan.Zero, caller.Token);
    }

    [Fact]
    public async Task RunAsync_without_a_wait_makes_one_attempt_and_passes_the_lease_to_the_body()
    {
        using var caller = new CancellationTokenSource();
        ILockLease? receivedLease = null;

        await _lock.RunAsync(
            (lease, _) =>
            {
                receivedLease = lease;
                return Task.CompletedTask;
            },
            caller.Token);

        receivedLease.ShouldBeSameAs(_lease);
        await _lock.Received(1).AcquireAsync(TimeSpan.Zero, caller.Token);
    }

    [Fact]
    public async Task RunAsync_acquires_the_lock_with_the_specified_wait()
    {
        await _lock.RunAsync(TimeSpan.FromSeconds(5), (_, _) => Task.CompletedTask);

        await _lock.Received(1).AcquireAsync(TimeSpan.FromSeconds(5), CancellationToken.None);
    }

    [Fact]
    public async Task RunAsync_checks_releases_and_disposes_the_lease_after_the_body_completes()
    {
        await _lock.RunAsync((_, _) => Task.CompletedTask);

        Received.InOrder(() =>
        {
            _lease.ThrowIfLost();
            _lease.ReleaseAsync();
            _lease.DisposeAsync();
        });
    }

    [Fact]
    public async Task RunAsync_propagates_a_conflict_without_running_the_body()
    {
        _lock.AcquireAsync(default, default).ThrowsAsyncForAnyArgs(new LockConflictException(Name, TimeSpan.Zero));

        await Should.ThrowAsync<LockConflictException>(() => _lock.RunAsync((_, _) => throw new InvalidOperationException("The body ran.")));
    }

    [Fact]
    public async Task RunAsync_propagates_an_outage_without_running_the_body()
    {
        _lock.AcquireAsync(default, default).ThrowsAsyncForAnyArgs(new LockUnavailableException(Name, "down"));

        await Should.ThrowAsync<LockUnavailableException>(() => _lock.RunAsync((_, _) => throw new InvalidOperationException("The body ran.")));
    }

    [Fact]
    public async Task RunAsync_propagates_an_exception_from_the_body_and_disposes_the_lease()
    {
        var thrown = await Should.ThrowAsync<InvalidOperationException>(
            () => _lock.RunAsync((_, _) => throw new InvalidOperationException("The body failed.")));

        thrown.Message.ShouldBe("The body failed.");
        await _lease.Received(1).DisposeAsync();
    }

    [Fact]
    public async Task RunAsync_propagates_an_exception_from_the_body_even_if_the_lease_is_lost()
    {
        await Should.ThrowAsync<InvalidOperationException>(() => _lock.RunAsync(async (_, _) =>
        {
            await _lost.CancelAsync();
            throw new InvalidOperationException("The body failed.");
        }));

        await _lease.Received(1).DisposeAsync();
    }

    [Fact]
    public async Task RunAsync_cancels_the_body_and_throws_when_the_lease_is_lost()
    {
        var loss = await Should.ThrowAsync<LockLostException>(() => _lock.RunAsync(async (_, cancellationToken) =>
        {
            cancellationToken.IsCancellationRequested.ShouldBeFalse();
            await _lost.CancelAsync();
            cancellationToken.ThrowIfCancellationRequested();
        }));

        loss.Name.ShouldBe(Name);
        loss.InnerException.ShouldBeOfType<OperationCanceledException>();
        await _lease.Received(1).DisposeAsync();
    }

    [Fact]
    public async Task RunAsync_cancels_the_body_without_reporting_a_loss_when_the_caller_cancels()
    {
        using var caller = new CancellationTokenSource();

        await Should.ThrowAsync<OperationCanceledException>(() => _lock.RunAsync(
            async (_, cancellationToken) =>
            {
                await caller.CancelAsync();
                cancellationToken.ThrowIfCancellationRequested();
            },
            caller.Token));

        await _lease.Received(1).DisposeAsync();
    }

    [Fact]
    public async Task RunAsync_propagates_a_cancellation_from_the_body_if_the_lease_is_not_lost() =>
        await Should.ThrowAsync<OperationCanceledException>(() => _lock.RunAsync((_, _) => throw new OperationCanceledException()));

    [Fact]
    public async Task RunAsync_throws_without_calling_ReleaseAsync_if_the_lease_has_expired()
    {
        _lease.When(lease => lease.ThrowIfLost()).Throw(new LockLostException(Name, "late"));

        await Should.ThrowAsync<LockLostException>(() => _lock.RunAsync((_, _) => Task.CompletedTask));

        await _lease.DidNotReceive().ReleaseAsync();
        await _lease.Received(1).DisposeAsync();
    }

    [Fact]
    public async Task RunAsync_reports_a_loss_if_the_release_returns_false()
    {
        _lease.ReleaseAsync().Returns(new ValueTask<bool>(false));

        var loss = await Should.ThrowAsync<LockLostException>(() => _lock.RunAsync((_, _) => Task.CompletedTask));

        loss.Name.ShouldBe(Name);
        loss.Message.ShouldContain("the lock was free or held by another caller");
    }

    [Fact]
    public async Task RunAsync_succeeds_if_the_store_is_unavailable_for_the_release()
    {
        _lease.ReleaseAsync().Returns(ValueTask.FromException<bool>(new LockUnavailableException(Name, "down")));

        await _lock.RunAsync((_, _) => Task.CompletedTask);

        await _lease.Received(1).DisposeAsync();
    }

    [Fact]
    public async Task TryRunAsync_runs_the_body_and_returns_true_if_it_acquires_the_lock()
    {
        var ran = false;

        var acquired = await _lock.TryRunAsync((_, _) =>
        {
            ran = true;
            return Task.CompletedTask;
        });

        acquired.ShouldBeTrue();
        ran.ShouldBeTrue();
        await _lock.Received(1).TryAcquireAsync(TimeSpan.Zero, CancellationToken.None);
        await _lease.Received(1).ReleaseAsync();
    }

    [Fact]
    public async Task TryRunAsync_returns_false_without_running_the_body_if_the_lock_is_busy()
    {
        _lock.TryAcquireAsync(default, default).ReturnsForAnyArgs(default(ValueTask<ILockLease?>));

        (await _lock.TryRunAsync((_, _) => throw new InvalidOperationException("The body ran."))).ShouldBeFalse();
    }

    [Fact]
    public async Task TryRunAsync_reports_a_loss_if_the_release_returns_false()
    {
        _lease.ReleaseAsync().Returns(new ValueTask<bool>(false));

        await Should.ThrowAsync<LockLostException>(() => _lock.TryRunAsync((_, _) => Task.CompletedTask));
    }

    [Fact]
    public async Task Lock_extension_methods_reject_null_arguments_with_the_parameter_name()
    {
        IDistributedLock nullLock = null!;
        Func<ILockLease, CancellationToken, Task> body = (_, _) => Task.CompletedTask;

        (await Should.ThrowAsync<ArgumentNullException>(async () => await nullLock.TryAcquireAsync())).ParamName.ShouldBe("distributedLock");
        (await Should.ThrowAsync<ArgumentNullException>(() => nullLock.RunAsync(body))).ParamName.ShouldBe("distributedLock");
        (await Should.ThrowAsync<ArgumentNullException>(() => nullLock.TryRunAsync(body))).ParamName.ShouldBe("distributedLock");
        (await Should.ThrowAsync<ArgumentNullException>(() => _lock.RunAsync(null!))).ParamName.ShouldBe("body");
        (await Should.ThrowAsync<ArgumentNullException>(() => _lock.TryRunAsync(null!))).ParamName.ShouldBe("body");
        await _lock.DidNotReceiveWithAnyArgs().AcquireAsync(default, default);
    }
}
