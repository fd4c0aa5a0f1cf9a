using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Implements the few StackExchange.Redis members that a provider calls, on top of a simulated <see cref="Connection"/>.</summary>
internal sealed class Client
{
    private static readonly EndPoint Address = new IPEndPoint(IPAddress.Loopback, 0);
    private static readonly ConditionalWeakTable<string, string> Hashes = [];

    private readonly Connection _connection;
    private readonly bool _hasNativeDelete;
    private readonly IDatabase _database;
    private readonly ISubscriber _subscriber;
    private EventHandler<ConnectionFailedEventArgs>? _onFailed;
    private EventHandler<ConnectionFailedEventArgs>? _onRestored;

    public Client(Connection connection, bool hasNativeDelete)
    {
        _connection = connection;
        _hasNativeDelete = hasNativeDelete;
        Multiplexer = Create<IConnectionMultiplexer>();
        _database = Create<IDatabase>();
        _subscriber = Create<ISubscriber>();
        connection.OnReconnected = ReportReconnect;
    }

    public IConnectionMultiplexer Multiplexer { get; }

    public static RedisResult ToResult(object? reply) => reply switch
    {
        long number => RedisResult.Create(number, ResultType.Integer),
        string text => RedisResult.Create((RedisValue)Encoding.Latin1.GetBytes(text)),
        object?[] replies => RedisResult.Create(Array.ConvertAll(replies, ToResult)),
        _ => RedisResult.Create(RedisValue.Null),
    };

    private static string[] ToWords<T>(T[] values) => Array.ConvertAll(values, value => value!.ToString()!);

    [SuppressMessage("Security", "CA5350", Justification = "Redis names cached scripts by their SHA-1.")]
    private static string GetHash(string script) => Convert.ToHexStringLower(SHA1.HashData(Encoding.UTF8.GetBytes(script)));

    private T Create<T>()
    {
        var proxy = DispatchProxy.Create<T, Proxy>();
        ((Proxy)(object)proxy!).Client = this;
        return proxy;
    }

    // The provider renews its leases only if a failure has preceded the restored connection.
    private void ReportReconnect()
    {
        _onFailed?.Invoke(this, new(this, Address, ConnectionType.Interactive, ConnectionFailureType.SocketClosed, null!, ""));
        _onRestored?.Invoke(this, new(this, Address, ConnectionType.Interactive, ConnectionFailureType.None, null!, ""));
    }

    private object? Invoke(string member, object?[] arguments) => (member, arguments) switch
    {
        ("GetDatabase", _) => _database,
        ("GetSubscriber", _) => _subscriber,
        ("SubscribeAsync", [RedisChannel channel, Action<RedisChannel, RedisValue> onMessage, _]) =>
            RunSynchronously(() => _connection.Subscribe(channel!, text => onMessage(channel, text))),
        ("UnsubscribeAsync", [RedisChannel channel, ..]) => RunSynchronously(() => _connection.Unsubscribe(channel!)),
        ("add_ConnectionFailed", [EventHandler<ConnectionFailedEventArgs> handler]) => _onFailed = handler,
        ("remove_ConnectionFailed", _) => _onFailed = null,
        ("add_ConnectionRestored", [EventHandler<ConnectionFailedEventArgs> handler]) => _onRestored = handler,
        ("remove_ConnectionRestored", _) => _onRestored = null,
        ("GetServers", _) => Array.Empty<IServer>(),
        ("ConfigureAsync", _) => Task.FromResult(true),
        ("get_IsConnected", _) => true,
        ("get_Database", _) => 0,
        ("get_Configuration", _) => null,
        ("add_ConfigurationChanged" or "remove_ConfigurationChanged", _) => null,
        _ => throw new NotSupportedException($"The simulated client does not support {member}."),
    };

    private static Task RunSynchronously(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    // Probes of the server's capabilities complete immediately, because they aren't part of the protocol.
    private Task<RedisResult> SendAsync(ClientCommand command)
    {
        var keys = ToWords(command.Keys);
        var arguments = ToWords(command.Arguments);
        if (command.Name == "COMMAND")
            return Task.FromResult(ToResult(new object?[] { null, _hasNativeDelete ? "DELIFEQ" : null }));
        if (command.Name == "EVALSHA")
            return _connection.SendAsync(new Call(ServerScript.Find(command.Script!), keys, arguments, HasText: false));

        // The probe for DELIFEQ passes an empty value.
        if (command.Name == "DELIFEQ" && arguments[0].Length > 0)
            return _connection.SendAsync(new Call(Script: null, keys, arguments, HasText: false));

        var script = command.Name == "EVAL" ? ServerScript.Find(Hashes.GetValue(command.Script!, GetHash)) : null;
        if (script is null || script.Operation == "denied")
            return Task.FromResult(ToResult(0L));

        return _connection.SendAsync(new Call(script, keys, arguments, HasText: true));
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class Proxy : DispatchProxy, ICommandReceiver
    {
        public Client Client { get; set; } = null!;

        public Task<RedisResult> ReceiveAsync(ClientCommand command) => Client.SendAsync(command);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Client.Invoke(targetMethod!.Name, args!);
    }
}
