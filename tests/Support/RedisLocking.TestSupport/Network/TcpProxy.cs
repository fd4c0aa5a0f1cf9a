using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>
/// A loopback proxy that simulates network faults by delaying or holding traffic, and by dropping or refusing connections. It also counts traffic, so
/// that a test can assert that nothing was sent.
/// </summary>
public sealed class TcpProxy : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ProxiedConnection, Task> _connections = [];
    private volatile int _serverPort;
    private Socket? _listener;
    private Task _accepting = Task.CompletedTask;
    private TaskCompletionSource? _nextScriptCallHeld;
    private long _delayToServerTicks;
    private long _delayToClientTicks;
    private long _requests;
    private long _scriptCalls;
    private long _bytesToServer;
    private long _bytesToClient;
    private long _roundTrips;
    private long _accepted;

    private TcpProxy(int serverPort, int port)
    {
        _serverPort = serverPort;
        Port = port;
    }

    /// <summary>Gets the port that clients connect to.</summary>
    public int Port { get; }

    /// <summary>Gets or sets the server port for new connections. Open connections aren't affected.</summary>
    public int ServerPort
    {
        get => _serverPort;
        set => _serverPort = value;
    }

    /// <summary>Gets the endpoint in the form <c>127.0.0.1:port</c>.</summary>
    public string Endpoint => $"127.0.0.1:{Port.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>
    /// Gets or sets the delay for requests, which can be less than a millisecond. Bytes that arrive during a delay are forwarded together afterward.
    /// The default is zero.
    /// </summary>
    public TimeSpan DelayToServer
    {
        get => new(Interlocked.Read(ref _delayToServerTicks));
        set => Interlocked.Exchange(ref _delayToServerTicks, value.Ticks);
    }

    /// <summary>Gets or sets the delay for replies. The default is zero.</summary>
    public TimeSpan DelayToClient
    {
        get => new(Interlocked.Read(ref _delayToClientTicks));
        set => Interlocked.Exchange(ref _delayToClientTicks, value.Ticks);
    }

    /// <summary>Gets the number of commands read from clients. A command is counted before it's forwarded.</summary>
    public long Requests => Interlocked.Read(ref _requests);

    /// <summary>
    /// Gets the number of script calls and native compare-and-delete commands. Unlike <see cref="Requests"/>, this count isn't affected by a client
    /// that connects in the background.
    /// </summary>
    public long ScriptCalls => Interlocked.Read(ref _scriptCalls);

    /// <summary>Gets the number of bytes sent to the server.</summary>
    public long BytesToServer => Interlocked.Read(ref _bytesToServer);

    /// <summary>Gets the number of bytes sent to clients.</summary>
    public long BytesToClient => Interlocked.Read(ref _bytesToClient);

    /// <summary>Gets the number of times that the server started to reply after a client sent data, in any protocol.</summary>
    public long RoundTrips => Interlocked.Read(ref _roundTrips);

    /// <summary>Gets the total number of accepted connections.</summary>
    public long Accepted => Interlocked.Read(ref _accepted);

    internal Func<IConnectionRewriter?> CreateRewriter { get; private init; } = () => null;

    internal TrafficGate Replies { get; } = new();

    internal TrafficGate Commands { get; } = new();

    internal RequestTrap? Trap { get; private set; }

    /// <summary>Starts a proxy for a server on a loopback port.</summary>
    /// <param name="serverPort">The port of the server.</param>
    /// <param name="rewriter">An optional rewriter for the commands.</param>
    public static TcpProxy Start(int serverPort, RequestRewriter? rewriter = null) => Start(serverPort, () => rewriter);

    /// <summary>Starts a proxy that invokes a callback before it forwards each command.</summary>
    public static TcpProxy StartObserved(int serverPort, Func<string, Task> beforeRequest) => Start(serverPort, () => new RequestObserver(beforeRequest));

    /// <summary>Starts a proxy that simulates the native compare-and-delete command of a newer server.</summary>
    public static TcpProxy Start(int serverPort, SimulatedNativeDelete simulation) => Start(serverPort, () => simulation);

    internal static TcpProxy Start(int serverPort, Func<IConnectionRewriter?> createRewriter)
    {
        while (true)
        {
            var proxy = new TcpProxy(serverPort, LoopbackPort.Pick()) { CreateRewriter = createRewriter };
            try
            {
                proxy.AcceptConnections();
                return proxy;
            }
            catch (SocketException exception) when (exception.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Another process bound the port after it was selected. Try the next port.
            }
        }
    }

    /// <summary>
    /// Holds replies from the server. Commands still run. <see cref="DropConnections"/> discards the held replies. As in TCP, a reply is never
    /// skipped on an open connection.
    /// </summary>
    public void HoldReplies() => Replies.Close();

    /// <summary>Forwards the held replies and all subsequent replies.</summary>
    public void PassReplies() => Replies.Open();

    /// <summary>Holds requests from clients. Replies from the server are still forwarded.</summary>
    /// <remarks>
    /// Commands behind a held request aren't read or counted, and a client can send a background command at any time. To wait until a script call is
    /// held, use <see cref="HoldRequestsFromNextScriptCall"/>.
    /// </remarks>
    public void HoldRequests() => Commands.Close();

    /// <summary>Forwards requests until the next script call, and then holds that call and all subsequent requests.</summary>
    /// <returns>A task that completes when the script call is held.</returns>
    public Task HoldRequestsFromNextScriptCall()
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _nextScriptCallHeld, held);
        return held.Task;
    }

    /// <summary>Forwards the held requests and all subsequent requests.</summary>
    public void PassRequests() => Commands.Open();

    /// <summary>Returns the open connections, so that a test can inject a fault into only some of them.</summary>
    public IReadOnlyList<OpenConnection> GetOpenConnections()
    {
        lock (_gate)
            return [.. _connections.Keys.Select(connection => new OpenConnection(this, connection))];
    }

    /// <summary>Resets every open connection. New connections are still accepted.</summary>
    public void DropConnections()
    {
        lock (_gate)
        {
            foreach (var connection in _connections.Keys)
                connection.Drop();
        }
    }

    /// <summary>
    /// Stops forwarding traffic on the open connections without notifying either side. This simulates an unreachable host or a firewall that has
    /// discarded its connection state. New connections still work.
    /// </summary>
    public void FreezeConnections()
    {
        lock (_gate)
        {
            foreach (var connection in _connections.Keys)
                connection.Freeze();
        }
    }

    /// <summary>
    /// Closes the connection of the next command that contains the text, after the server runs the command and before the reply is forwarded.
    /// </summary>
    /// <returns>A task that completes when the command has run and the connection is closed.</returns>
    public Task CutAfterNextRequestContaining(string text)
    {
        Trap = new RequestTrap(Encoding.UTF8.GetBytes(text));
        return Trap.Done;
    }

    /// <summary>
    /// Intercepts the next command that contains the text and disconnects its client. The command reaches the server only when the test delivers it.
    /// </summary>
    public DetainedRequest DetainNextRequestContaining(string text)
    {
        var detained = new DetainedRequest();
        Trap = new RequestTrap(Encoding.UTF8.GetBytes(text), detained);
        detained.Delivered = Trap.Done;
        return detained;
    }

    /// <summary>Stops listening, so new connections are refused. Established connections remain open.</summary>
    public Task RefuseConnectionsAsync()
    {
        lock (_gate)
        {
            // Closing the socket isn't enough, because a starting child process briefly holds a copy of it.
            if (OperatingSystem.IsLinux())
                _listener?.Shutdown(SocketShutdown.Both);
            _listener?.Dispose();
            _listener = null;
            return _accepting;
        }
    }

    /// <summary>Accepts connections again.</summary>
    public void AcceptConnections()
    {
        lock (_gate)
        {
            if (_listener is not null)
                return;

            var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                listener.Bind(new IPEndPoint(IPAddress.Loopback, Port));
                listener.Listen();
            }
            catch
            {
                listener.Dispose();
                throw;
            }

            _listener = listener;
            _accepting = AcceptAsync(listener);
        }
    }

    /// <summary>Stops listening and drops every connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await RefuseConnectionsAsync();
        DropConnections();
        Trap?.Cancel();
        Task[] running;
        lock (_gate)
            running = [.. _connections.Values];
        await Task.WhenAll(running);
    }

    internal void Drop(ProxiedConnection connection)
    {
        lock (_gate)
        {
            if (_connections.ContainsKey(connection))
                connection.Drop();
        }
    }

    internal void OnRequest(ReadOnlySpan<byte> request)
    {
        Interlocked.Increment(ref _requests);
        var isScript = request.IndexOf("\r\nEVAL"u8) >= 0;
        var isNativeDelete = request.StartsWith("*4\r\n$5\r\nDELEX"u8) || request.StartsWith("*3\r\n$7\r\nDELIFEQ"u8);
        if (isScript || isNativeDelete)
            OnScriptCall();
    }

    internal void CountToServer(int bytes) => Interlocked.Add(ref _bytesToServer, bytes);

    internal void CountRoundTrip() => Interlocked.Increment(ref _roundTrips);

    internal void CountToClient(int bytes) => Interlocked.Add(ref _bytesToClient, bytes);

    private void OnScriptCall()
    {
        // Decide before counting, so that a call that a test has already seen in ScriptCalls isn't mistaken for the next one.
        var held = Interlocked.Exchange(ref _nextScriptCallHeld, null);
        Interlocked.Increment(ref _scriptCalls);
        if (held is null)
            return;

        HoldRequests();
        held.SetResult();
    }

    private async Task AcceptAsync(Socket listener)
    {
        while (true)
        {
            Socket client;
            try
            {
                client = await listener.AcceptAsync();
            }
            catch (Exception stopped) when (stopped is SocketException or ObjectDisposedException)
            {
                return; // RefuseConnectionsAsync closed the listener.
            }

            Interlocked.Increment(ref _accepted);
            await ConnectAsync(client);
        }
    }

    private async Task ConnectAsync(Socket client)
    {
        var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await server.ConnectAsync(IPAddress.Loopback, _serverPort);
        }
        catch (SocketException)
        {
            // The server is down. Reset the client's connection, so that it fails as it would without the proxy.
            server.Dispose();
            client.Close(timeout: 0);
            return;
        }

        var connection = new ProxiedConnection(this, client, server);
        lock (_gate)
            _connections.Add(connection, RunAsync(connection));
    }

    private async Task RunAsync(ProxiedConnection connection)
    {
        await Task.Yield(); // Return to the caller, which holds the lock and hasn't registered the connection yet.
        await connection.RunAsync();
        lock (_gate)
            _connections.Remove(connection); // No other thread can drop the connection now, so it's safe to dispose.
        connection.Dispose();
    }
}
