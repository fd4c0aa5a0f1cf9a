using System.Reflection;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Wraps a client so that a test can change or fail the replies to scripts.</summary>
public class UnreliableClient : DispatchProxy, ICommandReceiver
{
    private IConnectionMultiplexer _inner = null!;
    private Func<ClientCommand, Task<RedisResult>> _send = null!;

    /// <summary>Intercepts only calls by hash, so that the provider's capability probes can't consume a failure that is meant for the test's call.</summary>
    public static IConnectionMultiplexer Intercept(IConnectionMultiplexer client, Func<Task<RedisResult>, Task<RedisResult>> interceptReply) =>
        Replace(client, command => command.Name == "EVALSHA" ? interceptReply(command.SendAsync(client)) : command.SendAsync(client));

    /// <summary>Passes every command to <paramref name="send"/> instead of the client.</summary>
    internal static IConnectionMultiplexer Replace(IConnectionMultiplexer client, Func<ClientCommand, Task<RedisResult>> send)
    {
        var proxy = Create<IConnectionMultiplexer, UnreliableClient>();
        var wrapper = (UnreliableClient)proxy;
        wrapper._inner = client;
        wrapper._send = send;
        return proxy;
    }

    Task<RedisResult> ICommandReceiver.ReceiveAsync(ClientCommand command) => _send(command);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_inner, args);
}
