using System.Net.Sockets;
using Garnet;

// Garnet servers, for machines with neither redis-server nor Docker. Each line of the input is "start PORT" or "stop PORT", and its
// answer is an empty line or an error. The program runs until its input ends.
var servers = new Dictionary<string, GarnetServer>();
while (Console.ReadLine()?.Split(' ') is [var command, var port])
{
    try
    {
        if (command == "start")
            (servers[port] = Create(port)).Start();
        else if (servers.Remove(port, out var server))
            server.Dispose();
        Console.WriteLine();
    }
    catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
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
