using Garnet;

// Garnet on the given port, for machines with neither redis-server nor Docker. It runs until its input ends.
using var server = new GarnetServer(
[
    "--bind", "127.0.0.1", "--port", args[0], "--lua", "--lua-transaction-mode", "--memory", "64m", "--page", "1m", "--index", "1m",
    "-q", "--disable-console-logger",
]);
server.Start();
Console.In.ReadToEnd();
