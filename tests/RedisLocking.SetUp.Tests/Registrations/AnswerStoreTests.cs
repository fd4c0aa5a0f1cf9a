using Microsoft.Extensions.DependencyInjection;
using NSubstitute;
using RedisLocking.Testing;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Verifies that responses are read from the same idempotency store that they're committed to. These tests don't connect to Redis.</summary>
[Tier.Unit]
public sealed class AnswerStoreTests
{
    private const string Redis = "127.0.0.1:1";

    private readonly IAnswerStore _own = Substitute.For<IAnswerStore>();

    [Theory]
    [InlineData("own redis")]
    [InlineData("redis own")]
    [InlineData("own memory")]
    [InlineData("redis own memory")]
    [InlineData("own redis test")]
    [InlineData("redis own test")]
    [InlineData("redis own together")]
    public async Task The_store_of_the_application_stays_in_any_order(string calls)
    {
        await using var services = Register(calls);

        services.GetRequiredService<IAnswerStore>().ShouldBeSameAs(_own);
    }

    [Fact]
    public async Task Otherwise_the_last_provider_brings_its_store()
    {
        await using var inMemory = Register("redis memory");
        await using var inTest = Register("redis test");

        inMemory.GetRequiredService<IAnswerStore>().ShouldBeSameAs(inMemory.GetRequiredService<InMemoryLockProvider>().Answers);
        inTest.GetRequiredService<IAnswerStore>().ShouldBeSameAs(inTest.GetRequiredService<TestLocks>().Answers);
    }

    private ServiceProvider Register(string calls) =>
        calls.Split(' ').Aggregate<string, IServiceCollection>(new ServiceCollection(), (services, call) => call switch
        {
            "own" => services.AddSingleton(_own),
            "redis" => services.AddRedisLocking(Redis),
            "memory" => services.AddInMemoryLocking(),
            "test" => services.AddTestLocking(),
            "together" => services.TogetherWith(_ => Substitute.For<RedLockNet.IDistributedLockFactory>()),
            _ => throw new ArgumentOutOfRangeException(nameof(calls)),
        }).BuildServiceProvider();
}
