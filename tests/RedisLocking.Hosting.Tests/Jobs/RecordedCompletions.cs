using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Records each job completion through the MONITOR command, because a killed process can't report its own.</summary>
internal sealed partial class RecordedCompletions : IDisposable
{
    private readonly TcpClient _client = new();
    private readonly ConcurrentQueue<long> _occurrences = new();

    /// <summary>Gets the completed occurrences as Unix times, in the order in which they were written.</summary>
    public IReadOnlyList<long> Occurrences => [.. _occurrences];

    public async Task WatchAsync(RedisServer server)
    {
        await _client.ConnectAsync(IPAddress.Loopback, server.Port);
        await _client.GetStream().WriteAsync("MONITOR\r\n"u8.ToArray());
        var lines = new StreamReader(_client.GetStream());
        (await lines.ReadLineAsync().WithTestTimeout()).ShouldBe("+OK");
        _ = ReadAsync(lines);
    }

    public void Dispose() => _client.Dispose();

    private async Task ReadAsync(StreamReader lines)
    {
        while (await lines.ReadLineAsync() is { } line)
        {
            if (CompletionRegex().Match(line) is { Success: true } written)
                _occurrences.Enqueue(long.Parse(written.Groups["occurrence"].Value, CultureInfo.InvariantCulture));
        }
    }

    [GeneratedRegex("""lua\] "HMSET" .* "completed" "(?<occurrence>\d+)" """, RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex CompletionRegex();
}
