using System.Net;
using Microsoft.Extensions.DependencyInjection;
using UserRegistration;
using UserRegistration.Points;
using UserRegistration.Users;

namespace RedisLocking.Testing.Tests.Hosting;

/// <summary>Tests the sample's endpoint, MediatR request, and store with <see cref="TestLocks"/>, as an application's tests would.</summary>
[Tier.Unit]
public sealed class RegistrationTests
{
    [Fact]
    public async Task Registration_returns_409_while_another_instance_holds_the_lock()
    {
        await using var app = new RegistrationApp();
        using (app.Locks.Hold("register:ada"))
        {
            using var response = await app.RegisterAsync("Ada");
            response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
            (await RegistrationApp.ReadProblemTypeAsync(response)).ShouldBe(Problems.InProgressType);
        }

        using var registered = await app.RegisterAsync("Ada");

        registered.StatusCode.ShouldBe(HttpStatusCode.Created);
        app.Locks.History.Select(lockEvent => $"{lockEvent.Kind} {lockEvent.Name}")
            .ShouldBe(["Refused register:ada", "Acquired register:ada", "Released register:ada"]);
        app.Locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Registration_returns_503_and_stores_no_user_during_an_outage()
    {
        await using var app = new RegistrationApp();
        using (app.Locks.Fail())
        {
            using var response = await app.RegisterAsync("Ada");
            response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
            (await app.Http.GetAsync("health")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        }

        (await app.CountUsersAsync("Ada")).ShouldBe(0);
        (await app.Http.GetAsync("health")).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Handler_that_loses_its_lease_before_writing_stores_no_user()
    {
        await using var app = new RegistrationApp(services => services.AddSingleton<IUserStore>(provider =>
            new LosingStore(new MemoryUserStore(), provider.GetRequiredService<TestLocks>())));

        using var response = await app.RegisterAsync("Ada");

        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await app.CountUsersAsync("Ada")).ShouldBe(0);
        app.Locks.History.Select(lockEvent => lockEvent.Kind).ShouldBe([LockEventKind.Acquired, LockEventKind.Lost]);
    }

    [Fact]
    public async Task Registration_stores_no_user_when_the_lease_is_lost_on_acquisition()
    {
        await using var app = new RegistrationApp();
        using var loss = app.Locks.LoseWhenGranted("register:ada");

        using var response = await app.RegisterAsync("Ada");

        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await app.CountUsersAsync("Ada")).ShouldBe(0);
    }

    /// <summary>Revokes the lock between the handler's read and its write.</summary>
    private sealed class LosingStore(IUserStore store, TestLocks locks) : IUserStore
    {
        public async Task<IReadOnlyList<User>> FindAsync(UserName name)
        {
            var found = await store.FindAsync(name);
            if (locks.Held.Count > 0)
                locks.Lose();
            return found;
        }

        public Task<bool> AddAsync(UserName name, User user, PointsGrant grant, RegistrationResponse registered, ILockLease lease) =>
            store.AddAsync(name, user, grant, registered, lease);

        public Task<IReadOnlyList<PointsGrant>> GetUnsentGrantsAsync() => store.GetUnsentGrantsAsync();

        public Task MarkSentAsync(PointsGrant grant) => store.MarkSentAsync(grant);
    }
}
