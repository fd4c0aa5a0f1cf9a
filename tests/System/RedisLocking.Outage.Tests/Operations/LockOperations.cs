using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;
using RedisLocking.Outage.Tests.Oracle;
using RedisLocking.TestSupport;
using static RedisLocking.Outage.Tests.Oracle.StepKind;

namespace RedisLocking.Outage.Tests.Operations;

/// <summary>Contains the operations that use each lock type, sessions, elections and jobs.</summary>
internal static class LockOperations
{
    private const string Name = "order";

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);
    private static readonly LeaseOptions WithMinHold = new() { MinHold = TimeSpan.FromSeconds(1) };

    public static TestedOperation[] All { get; } =
    [
        new("free mutex", trial => AcquireAndReleaseAsync(trial, trial.Locks.Mutex(Name))),
        new("free mutex with MinHold", trial => AcquireAndReleaseAsync(trial, trial.Locks.Mutex(Name, WithMinHold))),
        new("free semaphore", trial => AcquireAndReleaseAsync(trial, trial.Locks.Semaphore(Name, permits: 2))),
        new("free write lock", trial => AcquireAndReleaseAsync(trial, trial.Locks.WriteLock(Name))),
        new("free AllOf", trial => AcquireAndReleaseAsync(trial, trial.Locks.AllOf("invoice", Name), ConcurrentReleases)),
        new("held mutex", trial => WaitForPeerAsync(trial, trial.Locks.Mutex(Name), trial.Peer.Mutex(Name))),
        new("held semaphore", trial => WaitForPeerAsync(trial, trial.Locks.Semaphore(Name, permits: 1), trial.Peer.Semaphore(Name, permits: 1))),
        new("held read lock", trial => WaitForPeerAsync(trial, trial.Locks.ReadLock(Name), trial.Peer.WriteLock(Name))),
        new("held AllOf", trial => WaitForPeerAsync(trial, trial.Locks.AllOf("invoice", Name), trial.Peer.Mutex(Name))),
        new("local pass", PassLocallyAsync),
        new("upgrade and downgrade", UpgradeAndDowngradeAsync),
        new("session", UseSessionAsync),
        new("detached lease", DetachAndHoldAsync) { HasDetachedLease = true },
        new("election", LeadAsync),
        new("job", RunJobTwiceAsync),
        new("administration", InspectAsync),
    ];

    private static async Task AcquireAndReleaseAsync(Trial trial, IDistributedLock target, StepKind releaseKind = Release)
    {
        await using var lease = await trial.StepAsync("acquire", Immediate, () => target.AcquireAsync(TimeSpan.Zero));
        await trial.StepAsync("release", releaseKind, lease.ReleaseAsync);
    }

    private static async Task WaitForPeerAsync(Trial trial, IDistributedLock target, IDistributedLock peerLock)
    {
        await using var holder = await peerLock.AcquireAsync(TimeSpan.Zero);
        await trial.StepAsync("try", Immediate, () => target.TryAcquireAsync());

        var run = trial.StepAsync("run", Guaranteed, () => RunWorkAsync(trial, target));
        while (!run.IsCompleted && await trial.Peer.Administration.FindAsync(Name) is { Queue.Count: 0 })
            await Task.Delay(100);
        await holder.ReleaseAsync();
        await run;
    }

    private static async Task PassLocallyAsync(Trial trial)
    {
        var mutex = trial.Locks.Mutex(Name);
        await using var first = await trial.StepAsync("acquire", Guaranteed, () => mutex.AcquireAsync(Wait));
        var next = mutex.TryRunAsync(Wait, (_, _) => Task.CompletedTask);
        try
        {
            await trial.StepAsync("release", Release, first.ReleaseAsync);
        }
        finally
        {
            (await next.WithTestTimeout()).ShouldBeTrue();
        }
    }

    private static async Task UpgradeAndDowngradeAsync(Trial trial)
    {
        await using var reader = await trial.StepAsync("read", Immediate, () => trial.Locks.ReadLock(Name).AcquireAsync(TimeSpan.Zero));
        await using var writer = await trial.StepAsync("upgrade", Immediate, () => reader.UpgradeAsync(TimeSpan.Zero));
        await using var nextReader = await trial.StepAsync("downgrade", Immediate, () => writer.DowngradeAsync());
        await using var nextWriter = await trial.StepAsync("upgrade with a wait", Guaranteed, () => nextReader.UpgradeAsync(Wait));
        await trial.StepAsync("release", Release, nextWriter.ReleaseAsync);
    }

    private static async Task UseSessionAsync(Trial trial)
    {
        await using var session = await trial.StepAsync("open", Immediate, () => trial.Locks.OpenSessionAsync());
        await AcquireAndReleaseAsync(trial, session.Mutex(Name));
        await trial.StepAsync("close", Release, session.CloseAsync);
    }

    private static async Task DetachAndHoldAsync(Trial trial)
    {
        await using var lease = await trial.StepAsync("acquire", Guaranteed, () => trial.Locks.Mutex(Name).AcquireAsync(Wait));
        var handle = await trial.StepAsync("detach", Immediate, () => lease.DetachAsync());
        await using var held = await trial.StepAsync("hold", Immediate, () => trial.Locks.Attach(handle).HoldAsync());
        await trial.StepAsync("release", Release, held.ReleaseAsync);
    }

    private static async Task LeadAsync(Trial trial)
    {
        var election = trial.Locks.Election(Name);
        await using var leadership = await trial.StepAsync("campaign", Guaranteed, () => election.CampaignAsync("first"));
        await trial.StepAsync("proclaim", Immediate, async () =>
        {
            await leadership.ProclaimAsync("second");
            return leadership.Value;
        });
        await trial.StepAsync("leader", Immediate, () => election.GetLeaderAsync(), leader => $"{leader?.Value}");
        await trial.StepAsync("resign", Release, leadership.ResignAsync);
    }

    private static async Task RunJobTwiceAsync(Trial trial)
    {
        var job = trial.Locks.Job(Name, new JobOptions { Wait = Wait });
        var occurrence = new DateTimeOffset(2025, 1, 31, 3, 0, 0, TimeSpan.Zero);
        await trial.StepAsync("run", Guaranteed, RunAsync);
        await trial.StepAsync("run again", Guaranteed, RunAsync);

        async ValueTask<JobOutcome> RunAsync() => await job.RunOnceAsync(occurrence, (_, _) => Task.FromResult(trial.Transcript.DoWork()));
    }

    private static async Task InspectAsync(Trial trial)
    {
        var administration = trial.Services.GetRequiredService<ILockAdministration>();
        await using var holder = await trial.Peer.Mutex(Name).AcquireAsync(TimeSpan.Zero);
        await trial.StepAsync("list", Immediate, () => administration.ListAllAsync().CountAsync());
        await trial.StepAsync("waits", Immediate, () => administration.ListWaitsAsync());
        await trial.StepAsync("force", StepKind.ForcedRelease, () => administration.ForceReleaseAsync(Name));
    }

    private static async ValueTask<string> RunWorkAsync(Trial trial, IDistributedLock target) =>
        await target.RunAsync(Wait, (_, _) => Task.FromResult(trial.Transcript.DoWork()));
}
