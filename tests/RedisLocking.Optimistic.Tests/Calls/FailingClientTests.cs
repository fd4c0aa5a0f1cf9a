using System.Reflection;
using RedisLocking.Scripting;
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
        var client = FailingClient.Wrap(realClient);
        await using var store = new RedisVersionedStore(client, new RedisStoreOptions { OperationDeadline = TimeSpan.FromSeconds(5) });

        // The first call queries the server topology, and doesn't send the put if that query fails.
        await store.PutAsync("first", 1).WithTestTimeout();
        ((FailingClient)client).Failure = (Exception)Activator.CreateInstance(exceptionType)!;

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

    /// <summary>Forwards calls to a real client, but fails all commands once <see cref="Failure"/> is set.</summary>
    public class FailingClient : DispatchProxy, ICommandReceiver
    {
        private IConnectionMultiplexer _target = null!;

        internal Exception? Failure { get; set; }

        internal static IConnectionMultiplexer Wrap(IConnectionMultiplexer target)
        {
            var proxy = Create<IConnectionMultiplexer, FailingClient>();
            ((FailingClient)proxy)._target = target;
            return proxy;
        }

        Task<RedisResult> ICommandReceiver.ReceiveAsync(ClientCommand command) =>
            Failure is null ? command.SendAsync(_target) : Task.FromException<RedisResult>(Failure);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_target, args);
    }
}
