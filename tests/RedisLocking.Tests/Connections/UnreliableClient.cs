using System.Reflection;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Wraps a client so that a test can change or fail the replies to scripts.</summary>
public class UnreliableClient : DispatchProxy
{
    private object _inner = null!;
    private Func<Task<RedisResult>, Task<RedisResult>> _change = null!;

    public static IConnectionMultiplexer Around(IConnectionMultiplexer client, Func<Task<RedisResult>, Task<RedisResult>> change) => Wrap(client, change);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_inner, args) switch
    {
        IDatabase database => Wrap(database, _change),
        Task<RedisResult> reply => _change(reply),
        var other => other,
    };

    private static T Wrap<T>(T inner, Func<Task<RedisResult>, Task<RedisResult>> change)
        where T : class
    {
        var proxy = Create<T, UnreliableClient>();
        var wrapper = (UnreliableClient)(object)proxy;
        wrapper._inner = inner;
        wrapper._change = change;
        return proxy;
    }
}
