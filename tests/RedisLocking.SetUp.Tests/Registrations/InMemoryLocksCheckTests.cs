using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Tests that the check for a configured Redis doesn't affect an application whose Redis options are incomplete.</summary>
[Tier.Unit]
public sealed class InMemoryLocksCheckTests
{
    [Fact]
    public async Task In_memory_locks_work_when_the_callback_of_the_Redis_options_throws()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Production });
        builder.AddRedisLocks();
        builder.Services.Configure<RedisLockOptions>(_ => throw new InvalidOperationException("The secret is missing."));
        builder.Services.AddInMemoryLocking();
        using var host = builder.Build();

        await using var lease = await host.Services.GetRequiredService<ILockProvider>().Mutex("order:1").TryAcquireAsync();

        lease.ShouldNotBeNull();
    }
}
