using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.Unit]
public sealed class UnreadableResponseTests
{
    [Theory]
    [InlineData(WhenUnavailable.Reject)]
    [InlineData(WhenUnavailable.Proceed)]
    public async Task Duplicate_receives_503_and_does_not_run_if_the_stored_response_is_damaged(WhenUnavailable whenUnavailable)
    {
        using var locks = new FakeLockProvider();
        var runs = 0;
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", () => ++runs).RequireIdempotency(new IdempotencyPolicy { WhenUnavailable = whenUnavailable }),
            services: services => services.AddSingleton<IAnswerStore>(new TruncatingStore(locks.ResponseStore)));
        await app.Http.PostAsync("/", ["a"]).ReadTextAsync();

        using var duplicate = await app.Http.PostAsync("/", ["a"]);

        await duplicate.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        runs.ShouldBe(1);
        app.Logs.Lines.ShouldContain(line => line.Id == LogEventIds.ResponseUnreadable);
        app.Locks.Released.ShouldBe(app.Locks.Acquired.Count);
    }

    private sealed class TruncatingStore(IAnswerStore inner) : IAnswerStore
    {
        public ValueTask<AnswerRecord> BeginAsync(
            LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default) =>
            inner.BeginAsync(name, token, request, keepFor, cancellationToken);

        public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default) => inner.FindAsync(name, cancellationToken);

        public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default) =>
            inner.KeepAsync(answer with { Answer = answer.Answer[..^1] }, cancellationToken);
    }
}
