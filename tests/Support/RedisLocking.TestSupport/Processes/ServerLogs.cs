using System.Collections.Concurrent;
using Xunit;
using Xunit.Sdk;

namespace RedisLocking.TestSupport;

/// <summary>Adds the last lines of the log of each <see cref="ServerProcess"/> to the test output, which the runners print only for a failed test.</summary>
internal static class ServerLogs
{
    internal const int MaxLines = 20;
    private const int MaxLineLength = 300;

    private static readonly ConcurrentDictionary<string, Server> ServersByLogFile = new(StringComparer.Ordinal);

    public static void OnServerStarted(string logFile, Command command) => ServersByLogFile[logFile] = new Server($"{command}", TestContext.Current.Test);

    public static void OnServerStopped(string logFile)
    {
        // While the test method runs, its result is unknown, and the log is about to be deleted.
        var isResultUnknown = TestContext.Current.TestState is null;
        if (ServersByLogFile.TryRemove(logFile, out var server) && isResultUnknown)
            WriteToTestOutput(logFile, server);
    }

    public static void OnTestMethodEnded(ITest test, bool hasFailed)
    {
        foreach (var (logFile, server) in ServersByLogFile)
        {
            var isOwned = ReferenceEquals(server.Owner, test);
            if (hasFailed && (isOwned || server.Owner is null))
                WriteToTestOutput(logFile, server);

            // A fixture starts its server during the first test that uses it, and later tests share that server.
            if (isOwned)
                ServersByLogFile.TryUpdate(logFile, server with { Owner = null }, server);
        }
    }

    private static void WriteToTestOutput(string logFile, Server server)
    {
        if (TestContext.Current.TestOutputHelper is not { } output)
            return;

        try
        {
            var lines = File.ReadLines(logFile).TakeLast(MaxLines).ToList();
            output.WriteLine(Sanitize($"--- Log of {(server.Owner is null ? "the shared server " : "")}{server.CommandLine}"));
            foreach (var line in lines)
                output.WriteLine(Sanitize($"| {line}"));
        }
        catch (Exception exception) when (exception is IOException or InvalidOperationException)
        {
            // The log was deleted with its directory, or the test has already ended. Neither may change the result of a test.
        }
    }

    // xunit writes the output of every test to a CDATA section of its XML report, and fails the run if the text isn't valid there.
    private static string Sanitize(string line)
    {
        var printable = line.Take(MaxLineLength).Select(character => character is '\t' or (>= ' ' and <= '~') ? character : '?');
        return string.Concat(printable).Replace("]]>", "]] >", StringComparison.Ordinal);
    }

    /// <summary>Describes a running server. The owner is the test that started it, or null if any test can use it.</summary>
    private sealed record Server(string CommandLine, ITest? Owner);
}
