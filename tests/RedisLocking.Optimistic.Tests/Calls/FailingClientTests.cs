using System.Reflection;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Tests the store with a Redis client that throws unexpected exceptions or is closed.</summary>
[Tier.Redis]
public sealed class FailingClientTests
{
    [Theory]
    [Tier.System]
    [InlineData(typeof(TaskCanceledException))]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(ArgumentException))]
    public async Task Put_fails_with_an_unknown_outcome_for_any_client_exception(Type exceptionType)
    {
        await using var server = await RedisServer.StartAsync();
        await using var real = await ConnectionMultiplexer.ConnectAsync($"{server.ConnectionString},connectTimeout=30000");
        var database = ResultOverrideProxy.Create(
            real.GetDatabase(),
            typeof(Task<RedisResult>),
            Task.FromException<RedisResult>((Exception)Activator.CreateInstance(exceptionType)!));
        var client = ResultOverrideProxy.Create<IConnectionMultiplexer>(real, typeof(IDatabase), real.GetDatabase());
        await using var store = new RedisVersionedStore(client, new RedisStoreOptions { OperationDeadline = TimeSpan.FromSeconds(5) });

        // The first call queries the server topology, and doesn't send the put if that query fails.
        await store.PutAsync("first", 1).WithTestTimeout();
        ((ResultOverrideProxy)client).SetResult(database);

        (await Should.ThrowAsync<StoreUnavailableException>(store.PutAsync("a", 1).AsTask()).WithTestTimeout()).MayHaveHappened.ShouldBeTrue();
    }

    [Fact]
    public async Task Call_on_a_closed_connection_reports_that_nothing_was_changed()
    {
        await using var server = await RedisServer.StartAsync();
        var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
        var sequence = store.Sequence("invoice");
        await store.DisposeAsync();

        (await Should.ThrowAsync<StoreUnavailableException>(() => sequence.NextAsync().WithTestTimeout())).MayHaveHappened.ShouldBeFalse();
    }

    /// <summary>Forwards calls to a real object, except for methods with a specific return type.</summary>
    public class ResultOverrideProxy : DispatchProxy
    {
        private (object Real, Type Returns, object Result) _rule;

        internal static T Create<T>(T real, Type returns, object result)
            where T : class
        {
            var proxy = Create<T, ResultOverrideProxy>();
            ((ResultOverrideProxy)(object)proxy)._rule = (real, returns, result);
            return proxy;
        }

        internal void SetResult(object result) => _rule.Result = result;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.ReturnType == _rule.Returns ? _rule.Result : targetMethod.Invoke(_rule.Real, args);
    }
}
