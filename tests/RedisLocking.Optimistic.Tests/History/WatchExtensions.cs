using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

internal static class WatchExtensions
{
    /// <summary>Waits for the next change or page, and asserts that there is one.</summary>
    public static async Task<T> NextAsync<T>(this IAsyncEnumerator<T> watch)
    {
        (await watch.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();
        return watch.Current;
    }
}
