using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>The base class of the interceptors for <c>GuardOwnTransactions</c>. Their synchronous methods block, because the fence is asynchronous.</summary>
internal abstract class FenceInterceptor
{
    protected static ContextFence? FindFence(DbContext? context) => context is null ? null : ContextState.GetOrCreate(context).Fence;

    protected static T Wait<T>(Task? step, T result)
    {
        step?.GetAwaiter().GetResult();
        return result;
    }

    protected static async ValueTask<T> ThenAsync<T>(Task? step, T result)
    {
        if (step is not null)
            await step.ConfigureAwait(false);
        return result;
    }
}
