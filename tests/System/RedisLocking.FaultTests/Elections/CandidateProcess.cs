using System.Globalization;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.FaultTests.Elections;

/// <summary>Runs one candidate in a process behind a dedicated proxy. The process can be restarted after it's killed.</summary>
internal sealed class CandidateProcess(RedisServer server, string value, string writeListKey, TimeSpan ttl) : IAsyncDisposable
{
    private readonly TcpProxy _network = TcpProxy.Start(server.Port);
    private WorkerProcess? _process;

    /// <summary>Gets the fencing tokens of the terms that the candidate reported. The list is updated when the process exits.</summary>
    public List<FencingToken> LeaderTokens { get; } = [];

    /// <summary>Gets the unexpected failures that the candidate reported. The list is updated when the process exits.</summary>
    public List<string> Failures { get; } = [];

    public async Task StartAsync()
    {
        _process = await WorkerProcess.StartAsync(string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_network.Port}"));
        await _process.SendAsync(string.Create(CultureInfo.InvariantCulture, $"elect billing {value} {writeListKey} {ttl.TotalMilliseconds}"));
    }

    /// <summary>Kills the process to simulate a crash.</summary>
    public async Task KillAsync()
    {
        await _process!.KillAsync();
        await ReadOutputAndDisposeProcessAsync();
    }

    public void Pause() => _process!.Pause();

    public void Resume() => _process!.Resume();

    public async Task CutOffAsync()
    {
        await _network.RefuseConnectionsAsync();
        _network.DropConnections();
    }

    public void Reconnect() => _network.AcceptConnections();

    public Task ResignAsync(FencingToken token) => _process!.SendAsync($"resign {token}");

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await KillAsync();
        await _network.DisposeAsync();
    }

    private async Task ReadOutputAndDisposeProcessAsync()
    {
        while (await _process!.NextLineOrEndAsync() is { } line)
        {
            if (line.Split(' ') is ["leads", var token])
                LeaderTokens.Add(FencingToken.Parse(token, CultureInfo.InvariantCulture));
            else if (line.StartsWith("failed", StringComparison.Ordinal))
                Failures.Add($"{value} {line}");
        }

        await _process.DisposeAsync();
        _process = null;
    }
}
