using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Deployments;

// Covers the extra runs that an operator requests.
public sealed partial class EverydayOperationTests
{
    [Fact]
    public async Task Requested_run_starts_once_during_a_scheduled_run_and_a_rolling_deployment_and_is_not_restarted_after_a_crash()
    {
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = _redis.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
        await StartAsync(OriginalClass);
        var (busy, _) = await StartLongRunAndStandbyAsync("cancelable");

        // The scheduled run continues until the deployment stops its instance.
        await RequestAsync();
        await RequestAsync();
        var first = await StartAsync(OriginalClass);
        CountStarts().ShouldBe(0);
        await busy.StopAsync();
        await WaitForAsync(RequestedRunState.Succeeded, starts: 1);

        // The instance that stops has removed the reservation of the job's name.
        var second = await StartAsync(OriginalClass);
        await _instances[1].StopAsync();
        await RequestAsync();
        await WaitForAsync(RequestedRunState.Succeeded, starts: 2);

        var startsOfFirst = first.RequestedRunCount;
        await _redis.CliAsync("SET", "long-requested-run", "1");
        await RequestAsync();
        await WaitForAsync(RequestedRunState.Running, starts: 3);
        await (first.RequestedRunCount > startsOfFirst ? first : second).KillAsync();
        await WaitForAsync(RequestedRunState.Interrupted, starts: 3);

        await VerifyHistoryAsync();
        CountStarts().ShouldBe(3);

        int CountStarts() => _instances.Sum(instance => instance.RequestedRunCount);

        async Task RequestAsync() => (await locks.Administration.RequestJobRunAsync("report")).ShouldBe(JobRunRequestOutcome.Accepted);

        Task WaitForAsync(RequestedRunState state, int starts) => Eventually.BecomesTrueAsync(
            async () =>
            {
                var status = await locks.Job("report").GetStatusAsync();
                return status.LastRequestedRun?.State == state && CountStarts() == starts;
            },
            $"requested run {starts} is {state}");
    }
}
