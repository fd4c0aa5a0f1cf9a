using System.Net.Sockets;
using Garnet;

// Hosts Garnet servers on machines that have neither redis-server nor Docker. Each input line is "start PORT" or "stop PORT". The response is an
// empty line or an error message. The program exits when its input is closed.
var servers = new Dictionary<string, GarnetServer>();
while (Console.ReadLine()?.Split(' ') is [var command, var port])
{
    try
    {
        if (command == "start")
        {
            var created = Create(port);
            servers[port] = created;
            created.Start();
        }
        else if (servers.Remove(port, out var server))
        {
            server.Dispose();
        }

        Console.WriteLine();
    }
    catch (SocketException exception) when (exception.SocketErrorCode == SocketError.AddressAlreadyInUse)
    {
        Console.WriteLine("Address already in use");
    }
}

foreach (var server in servers.Values)
    server.Dispose();

static GarnetServer Create(string port) => new(
[
    "--bind", "127.0.0.1", "--port", port, "--lua", "--lua-transaction-mode", "--memory", "64m", "--page", "1m", "--index", "1m",
    "-q", "--disable-console-logger",
]);
