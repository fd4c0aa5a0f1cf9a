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
    private static readonly ConditionalWeakTable<string, byte[]> Hashes = [];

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

    private static ServerScript? FindScript(byte[] hash) => ServerScript.Find(Convert.ToHexStringLower(hash));

    [SuppressMessage("Security", "CA5350", Justification = "Redis names cached scripts by their SHA-1.")]
    private static byte[] GetHash(string script) => SHA1.HashData(Encoding.UTF8.GetBytes(script));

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
        ("ScriptEvaluateAsync", [byte[] hash, RedisKey[] keys, RedisValue[] values, _]) =>
            _connection.SendAsync(new Call(FindScript(hash), ToWords(keys), ToWords(values), HasText: false)),
        ("ExecuteAsync", [string command, ICollection<object> words, _]) => ExecuteAsync(command, ToWords(words.ToArray())),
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
    private Task<RedisResult> ExecuteAsync(string command, string[] words)
    {
        if (command == "COMMAND")
            return Task.FromResult(ToResult(new object?[] { null, _hasNativeDelete ? "DELIFEQ" : null }));

        // The probe for DELIFEQ passes an empty value.
        if (command == "DELIFEQ" && words[1].Length > 0)
            return _connection.SendAsync(new Call(Script: null, words[..1], words[1..], HasText: false));

        var script = command == "EVAL" ? FindScript(Hashes.GetValue(words[0], GetHash)) : null;
        if (script is null || script.Operation == "denied")
            return Task.FromResult(ToResult(0L));

        // The words are SCRIPT KEY_COUNT, followed by the keys and the arguments.
        var firstArgument = 2 + int.Parse(words[1]);
        return _connection.SendAsync(new Call(script, words[2..firstArgument], words[firstArgument..], HasText: true));
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class Proxy : DispatchProxy
    {
        public Client Client { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Client.Invoke(targetMethod!.Name, args!);
    }
}
