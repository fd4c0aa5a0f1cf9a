using FakeItEasy;
using Microsoft.Extensions.DependencyInjection;
using Moq;
using NSubstitute;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Verifies that a test can mock either acquire method of a lock, without knowing which one <c>[Locked]</c> calls.</summary>
[Tier.System]
public sealed class MockTests
{
    private readonly ILockLease _lease = Mock.Of<ILockLease>(lease => lease.Name == new LockName("a") && lease.Parts == Array.Empty<ILockLease>());

    public static MatrixTheoryData<string, bool, int> Doubles =>
        new(["NSubstitute", "Moq", "strict Moq", "strict FakeItEasy", "by hand"], [true, false], [0, 100]);

    [Theory]
    [MemberData(nameof(Doubles))]
    public async Task Work_runs_under_the_lease_that_either_mocked_method_returns(string library, bool mocksTryAcquire, int waitMilliseconds)
    {
        var available = mocksTryAcquire ? MockTryAcquire(library, _lease) : MockAcquire(library, () => new(_lease));

        (await RunAsync(available, waitMilliseconds)).ShouldBeSameAs(_lease);
    }

    [Theory]
    [MemberData(nameof(Doubles))]
    public Task Failure_to_acquire_in_either_mocked_method_is_a_conflict(string library, bool mocksTryAcquire, int waitMilliseconds)
    {
        var conflicting = mocksTryAcquire
            ? MockTryAcquire(library, lease: null)
            : MockAcquire(library, () => throw new LockConflictException("a", TimeSpan.Zero));

        return Should.ThrowAsync<LockConflictException>(() => RunAsync(conflicting, waitMilliseconds));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task Work_runs_if_the_unconfigured_method_returns_a_dummy_lease(int waitMilliseconds)
    {
        (await RunAsync(MockTryAcquire("FakeItEasy", _lease), waitMilliseconds)).ShouldNotBeNull();
        (await RunAsync(MockAcquire("FakeItEasy", () => new(_lease)), waitMilliseconds)).ShouldNotBeNull();
    }

    [Fact]
    public Task Dummy_lease_does_not_override_a_mocked_conflict() =>
        Should.ThrowAsync<LockConflictException>(() => RunAsync(MockTryAcquire("FakeItEasy", lease: null), waitMilliseconds: 0));

    private static async Task<ILockLease?> RunAsync(IDistributedLock mock, int waitMilliseconds)
    {
        var locks = Substitute.For<ILockProvider>();
        locks.Mutex(default!, default).ReturnsForAnyArgs(mock);
        await using var services = new ServiceCollection().AddInMemoryLocking().AddSingleton(locks)
            .Configure<LockPolicies>(policies => policies.Default = new LockPolicy { Wait = TimeSpan.FromMilliseconds(waitMilliseconds) })
            .BuildServiceProvider();
        return await services.GetRequiredService<IMessageLocks>().RunAsync(new Pay(), _ => Task.FromResult(new LockLeaseAccessor().Lease));
    }

#pragma warning disable CA2012 // Calls that configure a mock aren't awaited.
    private static IDistributedLock MockTryAcquire(string library, ILockLease? lease) => Create(
        library,
        substitute => substitute.TryAcquireAsync(TimeSpan.Zero).ReturnsForAnyArgs(lease),
        mock => mock.Setup(target => target.TryAcquireAsync(It.IsAny<TimeSpan>(), It.IsAny<CancellationToken>())).ReturnsAsync(lease),
        fake => A.CallTo(() => fake.TryAcquireAsync(A<TimeSpan>._, A<CancellationToken>._)).Returns(new ValueTask<ILockLease?>(lease)),
        new HandWrittenLock(() => new(lease), () => throw new NotImplementedException()));

    private static IDistributedLock MockAcquire(string library, Func<ValueTask<ILockLease>> acquire) => Create(
        library,
        substitute => substitute.AcquireAsync(TimeSpan.Zero).ReturnsForAnyArgs(_ => acquire()),
        mock => mock.Setup(target => target.AcquireAsync(It.IsAny<TimeSpan>(), It.IsAny<CancellationToken>())).Returns(acquire),
        fake => A.CallTo(() => fake.AcquireAsync(A<TimeSpan>._, A<CancellationToken>._)).ReturnsLazily(acquire),
        new HandWrittenLock(() => throw new NotImplementedException(), acquire));
#pragma warning restore CA2012

    private static IDistributedLock Create(
        string library, Action<IDistributedLock> substitute, Action<Mock<IDistributedLock>> mock, Action<IDistributedLock> fake, HandWrittenLock handWritten) =>
        library switch
        {
            "NSubstitute" => SetUp(Substitute.For<IDistributedLock>(), substitute),
            "Moq" => SetUp(new Mock<IDistributedLock>(), mock).Object,
            "strict Moq" => SetUp(new Mock<IDistributedLock>(MockBehavior.Strict), mock).Object,
            "FakeItEasy" => SetUp(A.Fake<IDistributedLock>(), fake),
            "strict FakeItEasy" => SetUp(A.Fake<IDistributedLock>(options => options.Strict()), fake),
            _ => handWritten,
        };

    private static T SetUp<T>(T mock, Action<T> setUp)
    {
        setUp(mock);
        return mock;
    }

    [Locked("a")]
    private sealed record Pay;

    private sealed class HandWrittenLock(Func<ValueTask<ILockLease?>> tryAcquire, Func<ValueTask<ILockLease>> acquire) : IDistributedLock
    {
        public LockName Name => "a";

        public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) => tryAcquire();

        public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) => acquire();
    }
}
