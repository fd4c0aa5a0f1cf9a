using System.Reflection;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Wraps a client so that a test can change or fail the replies to scripts.</summary>
/// <remarks>Only calls by hash are intercepted, so that the provider's capability probes can't consume a failure that is meant for the test's call.</remarks>
public class UnreliableClient : DispatchProxy
{
    private object _inner = null!;
    private Func<Task<RedisResult>, Task<RedisResult>> _interceptReply = null!;

    public static IConnectionMultiplexer Intercept(IConnectionMultiplexer client, Func<Task<RedisResult>, Task<RedisResult>> interceptReply) =>
        Wrap(client, interceptReply);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_inner, args) switch
    {
        IDatabase database => Wrap(database, _interceptReply),
        Task<RedisResult> reply when targetMethod.Name == nameof(IDatabase.ScriptEvaluateAsync) => _interceptReply(reply),
        var other => other,
    };

    private static T Wrap<T>(T inner, Func<Task<RedisResult>, Task<RedisResult>> interceptReply)
        where T : class
    {
        var proxy = Create<T, UnreliableClient>();
        var wrapper = (UnreliableClient)(object)proxy;
        wrapper._inner = inner;
        wrapper._interceptReply = interceptReply;
        return proxy;
    }
}
