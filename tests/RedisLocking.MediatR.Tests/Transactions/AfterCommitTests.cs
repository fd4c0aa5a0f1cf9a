using System.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Transactions;

[Tier.Unit]
public sealed class AfterCommitTests : IAsyncDisposable
{
    private readonly TestApp _app = FencedApp.Create();

    private IAfterCommit AfterCommit => _app.Get<IAfterCommit>();

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Work_of_a_handler_and_of_its_requests_follows_the_commit_under_the_lock()
    {
        await _app.Sender.Send(new Fence("a", async () =>
        {
            await AfterCommit.RunAsync(_app.Step("mail"));
            await _app.Sender.Send(new Fence("b", () => AfterCommit.RunAsync(_app.Step("event"))));
            _app.Database().Before["event"] = () => _app.ShouldBeHeldAsync("a");
        }));

        _app.Database().Steps.ShouldBe("begin, guard a, guard b, commit, mail, event");
    }

    [Theory]
    [InlineData("write", "begin, guard a, write, rollback")]
    [InlineData("commit", "begin, guard a, write, commit, rollback")]
    public async Task Without_a_commit_it_never_runs(string failing, string steps)
    {
        _app.Database().FailOnce(failing, new RecordedDatabaseException());

        await Should.ThrowAsync<RecordedDatabaseException>(_app.Sender.Send(new Fence("a", async () =>
        {
            await AfterCommit.RunAsync(_app.Step("mail"));
            await _app.Step("write")();
        })));

        _app.Database().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task Its_failure_is_logged_and_stops_neither_the_request_nor_other_work()
    {
        List<string> logs = [];
        _app.Services.AddSingleton<ILoggerFactory>(new ListedLogs(logs));
        _app.Database().FailOnce("mail", new IOException());

        await _app.Sender.Send(new Fence("a", () => Task.WhenAll(AfterCommit.RunAsync(_app.Step("mail")), AfterCommit.RunAsync(_app.Step("event")))));

        _app.Database().Steps.ShouldBe("begin, guard a, commit, mail, event");
        logs.ShouldContain(line => line.StartsWith("RedisLocking.AfterCommit Error 108") && line.EndsWith("(IOException)"));
    }

    [Fact]
    public async Task Outside_of_a_fenced_handler_it_runs_at_once_unless_a_transaction_is_open()
    {
        await AfterCommit.RunAsync(_app.Step("mail"));
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await Should.ThrowAsync<InvalidOperationException>(() => AfterCommit.RunAsync(_app.Step("too early")));
            scope.Complete();
            await Should.ThrowAsync<InvalidOperationException>(() => AfterCommit.RunAsync(_app.Step("still too early")));
        }

        _app.Database().Steps.ShouldBe("mail");
    }
}
