using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using NSubstitute;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests <c>TogetherWith</c> in combination with services that the application implements.</summary>
[Tier.Unit]
[SuppressMessage("Reliability", "CA2012", Justification = "A call that configures a substitute has no value task to await.")]
public sealed class ApplicationServiceTests : IDisposable
{
    private readonly TestLocks _old = new();

    public void Dispose() => _old.Dispose();

    [Fact]
    public async Task Release_throws_the_exception_of_a_custom_lease_and_releases_the_old_lock()
    {
        var failure = new InvalidOperationException("The release failed.");
        var customLease = Substitute.For<ILockLease>();
        customLease.ReleaseAsync().Returns(ValueTask.FromException<bool>(failure));
        var customLock = Substitute.For<IDistributedLock>();
        customLock.Name.Returns(new LockName("a"));
        customLock.AcquireAsync(TimeSpan.Zero).ReturnsForAnyArgs(ValueTask.FromResult(customLease));
        var customProvider = Substitute.For<ILockProvider>();
        customProvider.Mutex("a").ReturnsForAnyArgs(customLock);
        var locks = customProvider.TogetherWith(new DistributedSynchronizationProvider(_old));
        var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        var exception = await Should.ThrowAsync<InvalidOperationException>(lease.ReleaseAsync().AsTask().WithTestTimeout());

        exception.ShouldBeSameAs(failure);
        _old.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Factory_of_a_custom_response_store_can_request_an_optional_keyed_service()
    {
        var defaultStore = Substitute.For<IAnswerStore>();
        var services = new ServiceCollection();
        services.AddTestLocking();
        services.AddSingleton(provider => provider.GetKeyedService<IAnswerStore>("unregistered") ?? defaultStore);
        services.TogetherWith(_ => new DistributedSynchronizationProvider(_old));
        await using var container = services.BuildServiceProvider();

        container.GetRequiredService<IAnswerStore>().ShouldBeSameAs(defaultStore);
    }
}
