using System.Diagnostics;

namespace RedisLocking.TestSupport;

/// <summary>Polls for a condition that another thread, process, or server is expected to make true.</summary>
public static class Eventually
{
    /// <summary>Waits until the condition is true.</summary>
    /// <param name="condition">The condition, which is checked every 10 ms.</param>
    /// <param name="expectation">A description of the condition, for the exception message.</param>
    /// <param name="within">The maximum wait time. The default is one minute.</param>
    /// <exception cref="TimeoutException">The condition didn't become true in time.</exception>
    public static Task BecomesTrueAsync(Func<bool> condition, string expectation, TimeSpan? within = null) =>
        BecomesTrueAsync(() => Task.FromResult(condition()), expectation, within);

    /// <inheritdoc cref="BecomesTrueAsync(Func{bool}, string, TimeSpan?)"/>
    public static async Task BecomesTrueAsync(Func<Task<bool>> condition, string expectation, TimeSpan? within = null)
    {
        var limit = within ?? TestTimeouts.EventTimeout;
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed > limit)
                throw new TimeoutException($"Timed out after {limit.TotalSeconds} s. Expected condition: {expectation}.");

            await Task.Delay(10);
        }
    }
}
