using System.Runtime.CompilerServices;
using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.InMemory.Tests.Idempotency;

[Tier.Unit]
public sealed class ResponseCleanupTests
{
    private const int WritesThatTriggerCleanup = 1_000;

    [Fact]
    public async Task Later_writes_free_the_memory_of_expired_responses_and_retain_the_others()
    {
        var time = new FakeTimeProvider();
        await using var locks = new InMemoryLockProvider(timeProvider: time);
        var expiredResponse = StoreResponse(locks.Answers, "expired", TimeSpan.FromMinutes(1));
        StoreResponse(locks.Answers, "retained", TimeSpan.FromHours(1));
        time.Advance(TimeSpan.FromMinutes(1));

        for (var index = 0; index < WritesThatTriggerCleanup; index++)
            StoreResponse(locks.Answers, $"later:{index}", TimeSpan.FromHours(1));
        GC.Collect();

        expiredResponse.IsAlive.ShouldBeFalse();
        (await locks.Answers.FindAsync("retained")).ShouldNotBeNull();
    }

    // This method is synchronous and isn't inlined, so that only the store references the response afterward.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference StoreResponse(IAnswerStore store, string name, TimeSpan retention)
    {
        var response = new byte[16];
        var write = store.KeepAsync(new AnswerToKeep(name, new FencingToken(1), Request: default, response, retention)).AsTask();
        write.IsCompletedSuccessfully.ShouldBeTrue();
        return new WeakReference(response);
    }
}
