using System.Globalization;

namespace DuplicateRegistrations.CommandLine;

internal static class CommandLineParser
{
    public const string HelpText = """
        Sends bursts of identical registrations to multiple application instances, first without the lock and then with it.
        Then clients disconnect before the response arrives, and retry with the same Idempotency-Key.

        Usage: dotnet run --project samples/DuplicateRegistrations [-- options]

          --servers N        application instances                     (1 to 16,    default 2)
          --users N          users to register                         (1 to 10000, default 20)
          --requests N       identical concurrent requests per user    (1 to 1000,  default 50)
          --redis HOST:PORT  use this Redis server; the demo deletes its keys afterward
                             (default: a temporary redis-server, or embedded Garnet if it isn't installed)
          --json             print only the result, as JSON
          --help             show this help

        Exit codes:
          0    With the lock, each user was registered once, each client received its response, and all locks were released.
          1    A check failed, or the demo couldn't run.
          2    The options are invalid.
          130  The demo was canceled with Ctrl+C.
        """;

    public static JobOptions Parse(IReadOnlyList<string> arguments)
    {
        var options = new JobOptions();
        var remaining = new Queue<string>(arguments.SelectMany(SplitAtEquals));
        while (remaining.TryDequeue(out var option))
        {
            options = option switch
            {
                "--servers" => options with { Servers = ReadNumber(option, remaining, max: 16) },
                "--users" => options with { Users = ReadNumber(option, remaining, max: 10_000) },
                "--requests" => options with { Requests = ReadNumber(option, remaining, max: 1_000) },
                "--redis" => options with { Redis = ReadEndpoint(option, remaining) },
                "--json" => options with { Json = true },
                "--help" or "-h" or "-?" => options with { Help = true },
                _ => throw new UsageException($"Unknown option '{option}'."),
            };
        }

        return options;
    }

    private static string[] SplitAtEquals(string argument) =>
        argument.StartsWith("--", StringComparison.Ordinal) ? argument.Split('=', 2) : [argument];

    private static int ReadNumber(string option, Queue<string> remaining, int max)
    {
        var text = ReadValue(option, remaining);
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max
            ? number
            : throw new UsageException($"{option} must be an integer from 1 to {max}, not '{text}'.");
    }

    private static string ReadEndpoint(string option, Queue<string> remaining)
    {
        var text = ReadValue(option, remaining);
        var colon = text.LastIndexOf(':');
        var isEndpoint = colon > 0
            && !text.AsSpan().ContainsAny(", =")
            && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is >= 1 and <= 65535;
        return isEndpoint ? text : throw new UsageException($"{option} must be HOST:PORT, as in 127.0.0.1:6379, not '{text}'.");
    }

    private static string ReadValue(string option, Queue<string> remaining) =>
        remaining.TryDequeue(out var value) && !value.StartsWith("--", StringComparison.Ordinal)
            ? value
            : throw new UsageException($"{option} requires a value.");
}
