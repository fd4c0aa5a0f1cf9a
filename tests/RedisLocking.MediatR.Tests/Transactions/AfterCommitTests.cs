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
    public async Task After_commit_callbacks_of_nested_requests_run_after_the_commit_under_the_lock()
    {
        await _app.Sender.Send(new Fence("a", async () =>
        {
            await AfterCommit.RunAsync(_app.CreateStep("mail"));
            await _app.Sender.Send(new Fence("b", () => AfterCommit.RunAsync(_app.CreateStep("event"))));
            _app.GetDatabase().Before["event"] = () => _app.ShouldBeHeldAsync("a");
        }));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, guard b, commit, mail, event");
    }

    [Theory]
    [InlineData("write", "begin, guard a, write, rollback")]
    [InlineData("commit", "begin, guard a, write, commit, rollback")]
    public async Task After_commit_callback_does_not_run_after_a_rollback(string failingStep, string steps)
    {
        _app.GetDatabase().FailOnce(failingStep, new RecordedDatabaseException());

        await Should.ThrowAsync<RecordedDatabaseException>(_app.Sender.Send(new Fence("a", async () =>
        {
            await AfterCommit.RunAsync(_app.CreateStep("mail"));
            await _app.CreateStep("write")();
        })));

        _app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task After_commit_failure_is_logged_and_does_not_affect_the_request_or_other_callbacks()
    {
        List<string> logs = [];
        _app.Services.AddSingleton<ILoggerFactory>(new ListLoggerFactory(logs));
        _app.GetDatabase().FailOnce("mail", new IOException());

        await _app.Sender.Send(
            new Fence("a", () => Task.WhenAll(AfterCommit.RunAsync(_app.CreateStep("mail")), AfterCommit.RunAsync(_app.CreateStep("event")))));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, commit, mail, event");
        var error = logs.Single(line => line.StartsWith("RedisLocking.AfterCommit Error 108", StringComparison.Ordinal));
        error.ShouldContain($"{nameof(Fence)} has failed");
        error.ShouldEndWith("(IOException)");
    }

    [Fact]
    public async Task After_commit_callback_outside_a_fenced_handler_runs_immediately_unless_a_transaction_is_open()
    {
        await AfterCommit.RunAsync(_app.CreateStep("mail"));
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await Should.ThrowAsync<InvalidOperationException>(() => AfterCommit.RunAsync(_app.CreateStep("too early")));
            scope.Complete();
            await Should.ThrowAsync<InvalidOperationException>(() => AfterCommit.RunAsync(_app.CreateStep("still too early")));
        }

        _app.GetDatabase().Steps.ShouldBe("mail");
    }
}
