using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker.Migration;
using Shop;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests;

/// <summary>Runs the documented migration from <c>LockTakeAsync</c> with an application instance for each deployment.</summary>
[Tier.Redis]
public sealed class SetNxRecipeTests(RedisServerFixture redis) : IAsyncDisposable
{
    private static readonly TimeSpan LongExpiry = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ShortExpiry = TimeSpan.FromSeconds(2);

    private readonly ConnectionMultiplexer _connection = ConnectionMultiplexer.Connect(redis.Server.ConnectionString);
    private readonly List<ServiceProvider> _instances = [];
    private readonly string _key = $"lock:{Guid.NewGuid()}";

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        await _connection.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(ExclusionTests.Pairs), MemberType = typeof(ExclusionTests))]
    public async Task Scoped_lock_excludes_instances_of_the_same_or_an_adjacent_deployment(Deployment holder, Deployment other, bool excludes)
    {
        var enteredConcurrently = false;

        var holderEntered = await TryRunAsync(holder, async () => enteredConcurrently = await TryRunAsync(other, () => Task.CompletedTask));

        holderEntered.ShouldBeTrue();
        enteredConcurrently.ShouldBe(!excludes);
        (await TryRunAsync(other, () => Task.CompletedTask)).ShouldBeTrue();
    }

    [Theory]
    [MemberData(nameof(ExclusionTests.Pairs), MemberType = typeof(ExclusionTests))]
    public async Task Expiring_lock_excludes_instances_of_the_same_or_an_adjacent_deployment(Deployment holder, Deployment other, bool excludes)
    {
        (await TryAcquireUntilExpiryAsync(holder, LongExpiry)).ShouldBeTrue();

        (await TryAcquireUntilExpiryAsync(other, LongExpiry)).ShouldBe(!excludes);
    }

    [Fact]
    public async Task Expiring_lock_leaves_no_lease_behind_if_LockTake_fails()
    {
        await TryAcquireUntilExpiryAsync(Deployment.Old, LongExpiry);

        (await TryAcquireUntilExpiryAsync(Deployment.Both, LongExpiry)).ShouldBeFalse();

        // The new deployment ignores the old key, so only a leftover lease could block it.
        (await TryAcquireUntilExpiryAsync(Deployment.New, LongExpiry)).ShouldBeTrue();
    }

    [Fact]
    [Tier.System]
    public async Task Expiring_lock_is_not_renewed()
    {
        (await TryAcquireUntilExpiryAsync(Deployment.New, ShortExpiry)).ShouldBeTrue();
        var other = StartInstance(usesTogetherWith: false);

        await Eventually.BecomesTrueAsync(async () => await other.TryAcquireUntilExpiryAsync(_key, ShortExpiry) is not null, "the lock had expired");
    }

    [Fact]
    [Tier.System]
    public async Task Scoped_lock_expires_in_both_libraries_if_the_work_hangs()
    {
        var entered = await StartInstance(usesTogetherWith: true).TryRunAsync(_key, ShortExpiry, async lost =>
        {
            await lost.WaitForCancellationAsync();
            await Eventually.BecomesTrueAsync(() => TryRunAsync(Deployment.Old, () => Task.CompletedTask), "the original key was released");
        });

        entered.ShouldBeTrue();
    }

    private Task<bool> TryRunAsync(Deployment deployment, Func<Task> work)
    {
        var instance = StartInstance(usesTogetherWith: deployment == Deployment.Both);
        return deployment == Deployment.Old ? instance.TryRunWithLockTakeAsync(_key, LongExpiry, work) : instance.TryRunAsync(_key, LongExpiry, _ => work());
    }

    private async Task<bool> TryAcquireUntilExpiryAsync(Deployment deployment, TimeSpan expiry) => deployment switch
    {
        Deployment.Old => await _connection.GetDatabase().StringSetAsync(_key, "owner", expiry, When.NotExists),
        Deployment.Both => await StartInstance(usesTogetherWith: false).TryAcquireBothUntilExpiryAsync(_key, "owner", expiry) is not null,
        _ => await StartInstance(usesTogetherWith: false).TryAcquireUntilExpiryAsync(_key, expiry) is not null,
    };

    private SetNxRecipes StartInstance(bool usesTogetherWith)
    {
        var services = new ServiceCollection()
            .AddSingleton<IConnectionMultiplexer>(_connection)
            .AddRedisLocks(connectionName: null, options => options.OperationDeadline = TestTimeouts.ServerCall);
        if (usesTogetherWith)
            SetNxRecipes.AddBothLocks(services);

        var instance = services.BuildServiceProvider();
        _instances.Add(instance);
        return new SetNxRecipes(instance.GetRequiredService<ILockProvider>(), _connection.GetDatabase());
    }
}
