using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.Core.Locks;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.Unit]
public sealed class ResponseWriterTests : IDisposable
{
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(15);
    private static readonly LockUnavailableException Outage = new("payment", "Redis is unavailable.");
    private static readonly AnswerToKeep Success = CreateRecord(content: 1);
    private static readonly AnswerToKeep Withdrawal = CreateRecord(content: 2);

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly FakeStore _store = new();
    private readonly ResponseWriter _writer;

    public ResponseWriterTests() => _writer = new ResponseWriter(_store, new OutageRetry(MaxOutage, _time, isTransient: _ => true), _lost.Token);

    [Fact]
    public async Task Background_attempts_stop_at_twice_MaxOutage()
    {
        await FailFirstWriteAsync();

        await Should.ThrowAsync<LockUnavailableException>(() => _writer.ContinueAsync(Outage).WithTestTimeout());

        _store.Records.ShouldBe([Success, Success]);
    }

    [Fact]
    public async Task No_background_attempt_starts_after_the_lease_is_lost()
    {
        await FailFirstWriteAsync();
        await _lost.CancelAsync();

        await Should.ThrowAsync<LockUnavailableException>(() => _writer.ContinueAsync(Outage));

        _store.Records.ShouldBe([Success]);
    }

    [Fact]
    public async Task Withdrawal_during_a_background_attempt_is_written_again_after_that_attempt()
    {
        await FailFirstWriteAsync();
        var delayedReply = new TaskCompletionSource<bool>();
        _store.Reply = () => delayedReply.Task;
        var background = _writer.ContinueAsync(Outage);

        _store.Reply = () => Task.FromResult(true);
        await _writer.WriteAsync(Withdrawal);
        delayedReply.SetResult(true);

        (await background.WithTestTimeout()).ShouldBeTrue();
        _store.Records.ShouldBe([Success, Success, Withdrawal, Withdrawal]);
    }

    public void Dispose() => _lost.Dispose();

    private static AnswerToKeep CreateRecord(byte content) => new("payment", new FencingToken(1), new byte[1], new[] { content }, TimeSpan.FromDays(1));

    /// <summary>Makes each attempt fail after <see cref="MaxOutage"/>, and starts the first one.</summary>
    private async Task FailFirstWriteAsync()
    {
        _store.Reply = () =>
        {
            _time.Advance(MaxOutage);
            return Task.FromException<bool>(Outage);
        };
        await Should.ThrowAsync<LockUnavailableException>(() => _writer.WriteAsync(Success).WithTestTimeout());
    }

    private sealed class FakeStore : IAnswerStore
    {
        public List<AnswerToKeep> Records { get; } = [];

        public Func<Task<bool>> Reply { get; set; } = () => Task.FromResult(true);

        public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
        {
            Records.Add(answer);
            return new(Reply());
        }

        public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<AnswerRecord> BeginAsync(
            LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
