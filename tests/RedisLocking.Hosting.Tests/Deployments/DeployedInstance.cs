using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>Represents a process that runs the test worker's <c>DeployedApplication</c>, and collects its output.</summary>
internal sealed class DeployedInstance : IAsyncDisposable
{
    private readonly ConcurrentQueue<string[]> _lines = new();
    private long? _resumedAt;
    private long? _successorToken;

    private DeployedInstance(WorkerProcess process)
    {
        Process = process;
        Exited = ReadOutputAsync();
    }

    public WorkerProcess Process { get; }

    /// <summary>Gets a task that completes when the process has exited and its output has been read.</summary>
    public Task Exited { get; }

    public bool HasStarted => _lines.Any(static words => words is ["started"]);

    public bool HasFlushed => _lines.Any(static words => words is ["flushed"]);

    /// <summary>Gets the occurrences of the long runs, as Unix times.</summary>
    public IEnumerable<long> LongRuns => GetNumbers("long").Select(static numbers => numbers[0]);

    public int RequestedRunCount => GetNumbers("requested").Count();

    public IEnumerable<(long Occurrence, long Attempt)> FinishedRuns => GetNumbers("finished").Select(static numbers => (numbers[0], numbers[1]));

    public IEnumerable<(long FencingToken, long Timestamp)> LeaderSteps => GetNumbers("leading").Select(static numbers => (numbers[0], numbers[1]));

    public static async Task<DeployedInstance> LaunchAsync(RedisServer redis, string jobClass) =>
        new(await WorkerProcess.StartAsync(redis, "deployed", jobClass));

    /// <summary>Sends SIGTERM, and waits until the process has stopped its services and exited.</summary>
    public async Task StopAsync()
    {
        Process.Terminate();
        await Exited.WithTestTimeout();
        HasFlushed.ShouldBeTrue();
    }

    public void ResumeAfterTakeover(long successorToken)
    {
        _resumedAt = Stopwatch.GetTimestamp();
        _successorToken = successorToken;
        Process.Resume();
    }

    /// <summary>Determines whether the step belongs to a leadership that expired during a pause, and can therefore overlap a later one.</summary>
    public bool IsStepOfPausedLeader((long FencingToken, long Timestamp) step) => step.Timestamp >= _resumedAt && step.FencingToken < _successorToken;

    public async Task KillAsync()
    {
        await Process.KillAsync();
        await Exited.WithTestTimeout();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await Process.DisposeAsync();
    }

    private async Task ReadOutputAsync()
    {
        await foreach (var line in Process.ReadAllLinesAsync())
            _lines.Enqueue(line.Split(' '));
    }

    private IEnumerable<long[]> GetNumbers(string firstWord) => _lines
        .Where(words => words[0] == firstWord)
        .Select(static words => Array.ConvertAll(words[1..], static word => long.Parse(word, CultureInfo.InvariantCulture)));
}
