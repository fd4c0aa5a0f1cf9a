namespace RedisLocking.OldLibraries;

/// <summary>Waits for calls on behalf of synchronous methods, which the old libraries have.</summary>
/// <remarks>
/// No awaited call may come back to the caller's synchronization context, because its thread is blocked here. While a thread of the
/// thread pool waits for a <see cref="Task"/>, the pool starts another thread, so that the answer is processed even if
/// all of them wait.
/// </remarks>
internal static class Blocking
{
    public static T Wait<T>(Func<ValueTask<T>> call)
    {
        var callers = SynchronizationContext.Current;
        if (callers is null)
            return Answer(call());

        // A provider of the application may await without ConfigureAwait(false).
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return Answer(call());
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(callers);
        }
    }

    public static void Wait(Func<ValueTask> call) => Wait(async () =>
    {
        await call().ConfigureAwait(false);
        return true;
    });

    private static T Answer<T>(ValueTask<T> call) => call.IsCompleted ? call.GetAwaiter().GetResult() : call.AsTask().GetAwaiter().GetResult();
}
