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
        await using var realClient = await ConnectionMultiplexer.ConnectAsync($"{server.ConnectionString},connectTimeout=30000");
        var failedCall = Task.FromException<RedisResult>((Exception)Activator.CreateInstance(exceptionType)!);
        var failingDatabase = ResultOverrideProxy.Create(realClient.GetDatabase(), typeof(Task<RedisResult>), failedCall);
        var client = ResultOverrideProxy.Create<IConnectionMultiplexer>(realClient, typeof(IDatabase), realClient.GetDatabase());
        await using var store = new RedisVersionedStore(client, new RedisStoreOptions { OperationDeadline = TimeSpan.FromSeconds(5) });

        // The first call queries the server topology, and doesn't send the put if that query fails.
        await store.PutAsync("first", 1).WithTestTimeout();
        ((ResultOverrideProxy)client).SetResult(failingDatabase);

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
        private object _target = null!;
        private Type _overriddenReturnType = null!;
        private object _result = null!;

        /// <summary>Creates a proxy that returns <paramref name="result"/> from every method whose return type is <paramref name="returnType"/>.</summary>
        internal static T Create<T>(T target, Type returnType, object result)
            where T : class
        {
            var instance = Create<T, ResultOverrideProxy>();
            var proxy = (ResultOverrideProxy)(object)instance;
            proxy._target = target;
            proxy._overriddenReturnType = returnType;
            proxy._result = result;
            return instance;
        }

        internal void SetResult(object result) => _result = result;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.ReturnType == _overriddenReturnType)
                return _result;

            return targetMethod.Invoke(_target, args);
        }
    }
}
