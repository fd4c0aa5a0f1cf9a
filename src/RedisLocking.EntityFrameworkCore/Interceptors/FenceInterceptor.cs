namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>The base class of the fence's interceptors. Their synchronous methods block, because the fence is asynchronous.</summary>
internal abstract class FenceInterceptor
{
    /// <summary>Blocks until the step has completed, and returns the interception result unchanged.</summary>
    protected static T Wait<T>(Task? step, T result)
    {
        step?.GetAwaiter().GetResult();
        return result;
    }

    /// <summary>Awaits the step, and returns the interception result unchanged.</summary>
    protected static async ValueTask<T> WaitAsync<T>(Task? step, T result)
    {
        if (step is not null)
            await step.ConfigureAwait(false);
        return result;
    }
}
