using System.Diagnostics.CodeAnalysis;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using NSubstitute;
using NSubstitute.ExceptionExtensions;
using UserRegistration;
using UserRegistration.Points;
using UserRegistration.Users;

namespace RedisLocking.Samples.Tests.Registrations;

/// <summary>Tests which steps (lock, find, store, grant points, unlock) run, and in which order, when a registration fails at each step.</summary>
[SuppressMessage("Reliability", "CA2012", Justification = "The calls only configure or verify substitutes.")]
public sealed class RegistrationStepsTests : IAsyncDisposable
{
    private static readonly LockName Name = LockName.Format($"register:{"ada"}");

    private readonly ILockProvider _locks = Substitute.For<ILockProvider>();
    private readonly IDistributedLock _mutex = Substitute.For<IDistributedLock>();
    private readonly ILockLease _lease = Substitute.For<ILockLease>();
    private readonly IUserStore _users = Substitute.For<IUserStore>();
    private readonly IPoints _points = Substitute.For<IPoints>();
    private readonly ServiceProvider _services;

    public RegistrationStepsTests()
    {
        _locks.Mutex(Name, Arg.Any<LeaseOptions?>()).Returns(_mutex);
        _mutex.TryAcquireAsync(TimeSpan.Zero, Arg.Any<CancellationToken>()).Returns(new ValueTask<ILockLease?>(_lease));
        _lease.Name.Returns(Name);
        _users.FindAsync(Arg.Any<UserName>()).Returns([]);
        _users.AddAsync(Arg.Any<UserName>(), Arg.Any<User>(), Arg.Any<PointsGrant>(), Arg.Any<RegistrationResponse>(), _lease).Returns(true);
        _services = new ServiceCollection()
            .AddLogging()
            .AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<RegisterUser>().AddLocking())
            .AddTransient<PointsDelivery>()
            .AddSingleton(TimeProvider.System)
            .AddSingleton(_locks).AddSingleton(_users).AddSingleton(_points)
            .BuildServiceProvider();
    }

    [Fact]
    public async Task A_registration_runs_all_five_steps()
    {
        (await RegisterAsync()).ShouldNotBeNull().Points.ShouldBe(100);

        Received.InOrder(() =>
        {
            Lock();
            Find();
            Store();
            GrantPoints();
            _users.MarkSentAsync(Arg.Any<PointsGrant>());
            Unlock();
        });
    }

    [Fact]
    public async Task Registration_runs_no_step_when_the_lock_is_held()
    {
        _mutex.TryAcquireAsync(TimeSpan.Zero, Arg.Any<CancellationToken>()).Returns(new ValueTask<ILockLease?>((ILockLease?)null));

        (await Should.ThrowAsync<LockConflictException>(RegisterAsync)).Name.ShouldBe(Name);

        Lock(_mutex.Received(1));
        await ShouldNotHaveRunAsync(find: true, store: true, points: true, unlock: true);
    }

    [Fact]
    public async Task Registration_runs_no_step_when_the_lock_store_is_unavailable()
    {
        _mutex.TryAcquireAsync(TimeSpan.Zero, Arg.Any<CancellationToken>()).ThrowsAsync(new LockUnavailableException(Name, "down"));

        await Should.ThrowAsync<LockUnavailableException>(RegisterAsync);

        Lock(_mutex.Received(1));
        await ShouldNotHaveRunAsync(find: true, store: true, points: true, unlock: true);
    }

    [Fact]
    public async Task Registration_of_an_existing_name_stores_nothing_and_releases_the_lock()
    {
        _users.FindAsync(Arg.Any<UserName>()).Returns([new User(Guid.NewGuid(), "Ada", default)]);

        (await RegisterAsync()).ShouldBeNull();

        Received.InOrder(() =>
        {
            Lock();
            Find();
            Unlock();
        });
        await ShouldNotHaveRunAsync(store: true, points: true);
    }

    [Fact]
    public async Task Store_failure_grants_no_points_and_releases_the_lock()
    {
        MakeStoreThrow(new InvalidOperationException("disk full"));

        await Should.ThrowAsync<InvalidOperationException>(RegisterAsync);

        Received.InOrder(() =>
        {
            Lock();
            Find();
            Store();
            Unlock();
        });
        await ShouldNotHaveRunAsync(points: true);
    }

    [Fact]
    public async Task Points_failure_leaves_the_grant_unsent_and_the_registration_succeeds()
    {
        _points.GrantAsync(Arg.Any<PointsGrant>()).ThrowsAsync(new HttpRequestException("no response"));

        (await RegisterAsync()).ShouldNotBeNull();

        Received.InOrder(() =>
        {
            Lock();
            Find();
            Store();
            GrantPoints();
            Unlock();
        });
        await _users.DidNotReceiveWithAnyArgs().MarkSentAsync(default!);
    }

    [Fact]
    public async Task Lease_lost_before_the_write_grants_no_points()
    {
        MakeStoreThrow(new LockLostException(Name, "stale"));

        await Should.ThrowAsync<LockLostException>(RegisterAsync);

        Received.InOrder(() =>
        {
            Lock();
            Find();
            Store();
            Unlock();
        });
        await ShouldNotHaveRunAsync(points: true);
    }

    [Fact]
    public async Task Name_stored_concurrently_grants_no_points_and_releases_the_lock()
    {
        _users.AddAsync(Arg.Any<UserName>(), Arg.Any<User>(), Arg.Any<PointsGrant>(), Arg.Any<RegistrationResponse>(), _lease).Returns(false);

        (await RegisterAsync()).ShouldBeNull();

        await ShouldNotHaveRunAsync(points: true);
        _ = _lease.Received(1).DisposeAsync();
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private Task<RegistrationResponse?> RegisterAsync() => _services.GetRequiredService<ISender>().Send(new RegisterUser(" Ada "));

    private void MakeStoreThrow(Exception failure) =>
        _users.AddAsync(Arg.Any<UserName>(), Arg.Any<User>(), Arg.Any<PointsGrant>(), Arg.Any<RegistrationResponse>(), _lease).ThrowsAsync(failure);

    // The methods from Lock to Unlock each specify the expected call of one step.
    private void Lock() => Lock(_mutex);

    private static void Lock(IDistributedLock mutex) => _ = mutex.TryAcquireAsync(TimeSpan.Zero, Arg.Any<CancellationToken>());

    private void Find() => _users.FindAsync(Arg.Is<UserName>(name => name.Normalized == "ada"));

    private void Store() =>
        _users.AddAsync(
            Arg.Is<UserName>(name => name.Normalized == "ada"),
            Arg.Is<User>(user => user.UserName == "Ada"),
            Arg.Is<PointsGrant>(grant => grant.Points == 100),
            Arg.Any<RegistrationResponse>(),
            _lease);

    private void GrantPoints() => _points.GrantAsync(Arg.Is<PointsGrant>(grant => grant.Points == 100));

    private void Unlock() => _ = _lease.DisposeAsync();

    private async Task ShouldNotHaveRunAsync(bool find = false, bool store = false, bool points = false, bool unlock = false)
    {
        if (find)
            await _users.DidNotReceiveWithAnyArgs().FindAsync(default!);
        if (store)
            await _users.DidNotReceiveWithAnyArgs().AddAsync(default!, default!, default!, default!, default!);
        if (points)
            await _points.DidNotReceiveWithAnyArgs().GrantAsync(default!);
        if (unlock)
            await _lease.DidNotReceive().DisposeAsync();
    }
}
