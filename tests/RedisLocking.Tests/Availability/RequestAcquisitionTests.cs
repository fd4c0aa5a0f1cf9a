using RedisLocking.Core.Locks;

namespace RedisLocking.Tests.Availability;

[Tier.Unit]
public sealed class RequestAcquisitionTests
{
    [Fact]
    public async Task Task_that_outlives_the_acquisition_of_a_request_makes_direct_calls()
    {
        var completed = new TaskCompletionSource();
        Task<bool> isMarkedLater;
        using (RequestAcquisition.Start())
        {
            (await IsMarkedAfterAsync(Task.CompletedTask)).ShouldBeTrue();
            isMarkedLater = IsMarkedAfterAsync(completed.Task);
        }

        completed.SetResult();

        (await isMarkedLater).ShouldBeFalse();
    }

    private static async Task<bool> IsMarkedAfterAsync(Task signal)
    {
        await signal;
        return RequestAcquisition.IsInProgress;
    }
}
