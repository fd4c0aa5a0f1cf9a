using Microsoft.Extensions.DependencyInjection;
using NSubstitute;
using RedisLocking.Testing;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Verifies that responses are read from the same idempotency store that they're committed to. These tests don't connect to Redis.</summary>
[Tier.Unit]
public sealed class IdempotencyStoreRegistrationTests
{
    private const string Redis = "127.0.0.1:1";

    private readonly IAnswerStore _customStore = Substitute.For<IAnswerStore>();

    [Theory]
    [InlineData("own redis")]
    [InlineData("redis own")]
    [InlineData("own memory")]
    [InlineData("redis own memory")]
    [InlineData("own redis test")]
    [InlineData("redis own test")]
    [InlineData("redis own together")]
    public async Task Custom_idempotency_store_is_used_regardless_of_registration_order(string calls)
    {
        await using var services = Register(calls);

        services.GetRequiredService<IAnswerStore>().ShouldBeSameAs(_customStore);
    }

    [Fact]
    public async Task Idempotency_store_of_the_last_provider_is_used_by_default()
    {
        await using var inMemory = Register("redis memory");
        await using var inTest = Register("redis test");

        inMemory.GetRequiredService<IAnswerStore>().ShouldBeSameAs(inMemory.GetRequiredService<InMemoryLockProvider>().Answers);
        inTest.GetRequiredService<IAnswerStore>().ShouldBeSameAs(inTest.GetRequiredService<TestLocks>().Answers);
    }

    private ServiceProvider Register(string calls) =>
        calls.Split(' ').Aggregate<string, IServiceCollection>(new ServiceCollection(), (services, call) => call switch
        {
            "own" => services.AddSingleton(_customStore),
            "redis" => services.AddRedisLocks(configure: options => options.ConnectionString = Redis),
            "memory" => services.AddInMemoryLocking(),
            "test" => services.AddTestLocking(),
            "together" => services.TogetherWith(_ => Substitute.For<RedLockNet.IDistributedLockFactory>()),
            _ => throw new ArgumentOutOfRangeException(nameof(calls)),
        }).BuildServiceProvider();
}
