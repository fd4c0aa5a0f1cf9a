using RedisLocking.Availability;
using RedisLocking.Elections;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Quorum;
using RedisLocking.Scripting;
using RedisLocking.Sessions;

namespace RedisLocking.Tests.Scripting;

[Tier.Unit]
public sealed class ScriptPriorityTests
{
    [Fact]
    public void Every_lock_type_renews_and_releases_before_it_cleans_up_and_acquires()
    {
        foreach (var scripts in new[] { MutexScripts.Default, PermitScripts.Default, SessionScripts.All, ElectionScripts.For(holdOff: null) })
        {
            scripts.Renew.Priority.ShouldBe(CallPriority.StartedWork);
            scripts.Release.Priority.ShouldBe(CallPriority.StartedWork);
            scripts.ReleaseWithMinHold.Priority.ShouldBe(CallPriority.StartedWork);
            scripts.Leave.Priority.ShouldBe(CallPriority.Cleanup);
            scripts.Acquire.Priority.ShouldBe(CallPriority.Normal);
        }
    }

    [Fact]
    public void Results_and_quorum_releases_are_started_work()
    {
        ServerScript[] scripts =
        [
            ServerScript.Load("Idempotency/keep.lua"), ServerScript.Load("Jobs/complete.lua"), ServerScript.Load("Jobs/cancel.lua"),
            QuorumScripts.Release, QuorumScripts.MinHold,
        ];

        scripts.ShouldAllBe(script => script.Priority == CallPriority.StartedWork);
    }
}
