using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Idempotency;

/// <summary>Tests the idempotency store when the connection drops during a call.</summary>
[Tier.System]
public sealed class CutAnswerStoreTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{a}:answer";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1], Answer = [2], LaterAnswer = [3];

    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _locks = DisposeAfterTest(Providers.Open(_network.Endpoint, options => options.OperationDeadline = TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task An_answer_is_kept_and_found_although_each_call_loses_its_connection()
    {
        var cut = _network.CutAfterNextRequestContaining(Key);
        (await _locks.Answers.BeginAsync("a", new(5), Request, Day).WithPatience()).Token.Value.ShouldBe(5);
        await cut.WithPatience();

        cut = _network.CutAfterNextRequestContaining(Key);
        await KeepAsync(5, Answer);
        await cut.WithPatience();

        cut = _network.CutAfterNextRequestContaining(Key);
        (await FindAsync()).ShouldBe(Answer);
        await cut.WithPatience();
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public async Task A_late_copy_does_not_replace_a_later_answer(long laterToken)
    {
        var first = _network.DetainNextRequestContaining(Key);
        await KeepAsync(5, Answer);
        await KeepAsync(laterToken, LaterAnswer);

        await first.DeliverAsync().WithPatience();

        (await FindAsync()).ShouldBe(LaterAnswer);
    }

    [Fact]
    public async Task A_late_beginning_does_not_prolong_the_record()
    {
        var first = _network.DetainNextRequestContaining(Key);
        await _locks.Answers.BeginAsync("a", new(5), Request, Day).WithPatience();
        await Server.CliAsync("EXPIRE", Key, "3600");

        await first.DeliverAsync().WithPatience();

        (await Server.CliAsync("TTL", Key)).Number.ShouldBeInRange(1, 3600);
    }

    private async Task KeepAsync(long token, byte[] answer) =>
        (await _locks.Answers.KeepAsync(new("a", new(token), Request, answer, Day)).WithPatience()).ShouldBeTrue();

    private async Task<byte[]?> FindAsync() => (await _locks.Answers.FindAsync("a").WithPatience())?.Answer?.ToArray();
}
