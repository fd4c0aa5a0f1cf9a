using System.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Transactions;

/// <summary>Tests requests that are sent inside a <see cref="TransactionScope"/> in an application without <c>AddFence</c>.</summary>
[Tier.Unit]
public sealed class TransactionScopeTests : IAsyncDisposable
{
    private static readonly Func<Task> Nothing = () => Task.CompletedTask;

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly TestApp _app = FencedApp.Create();

    public TransactionScopeTests() => _app.Services.AddSingleton<ILoggerFactory>(_log);

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _log.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Locks_are_held_until_the_TransactionScope_ends(bool commits)
    {
        using (var scope = NewScope())
        {
            await _app.Sender.Send(new Pair("a", "b", Nothing));

            await Should.ThrowAsync<LockConflictException>(SeparateAsyncFlow.RunAsync(() => _app.Sender.Send(new Plain("a", Nothing))));
            await _app.ShouldBeHeldAsync("b");
            if (commits)
                scope.Complete();
        }

        await _app.ShouldBeFreeAsync("a");
        await _app.ShouldBeFreeAsync("b");
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task IMessageLocks_holds_the_lock_until_the_TransactionScope_ends()
    {
        using (NewScope())
        {
            await _app.Get<IMessageLocks>().RunAsync(new Plain("a", Nothing), _ => Task.CompletedTask);

            await _app.ShouldBeHeldAsync("a");
        }

        await _app.ShouldBeFreeAsync("a");
    }

    [Fact]
    public async Task Second_request_in_a_TransactionScope_reuses_the_lease_of_the_first()
    {
        List<string> leaseIds = [];
        var request = new Plain("a", () => Task.Run(() => leaseIds.Add(_app.Accessor.Lease!.LeaseId)));
        using var scope = NewScope();

        await _app.Sender.Send(request);
        await _app.Sender.Send(request);

        leaseIds[1].ShouldBe(leaseIds[0]);
    }

    [Theory]
    [InlineData(TransactionScopeOption.RequiresNew)]
    [InlineData(TransactionScopeOption.Suppress)]
    public async Task Request_outside_the_transaction_conflicts_with_its_lock(TransactionScopeOption option)
    {
        using var outer = NewScope();
        await _app.Sender.Send(new Plain("a", Nothing));

        using var inner = NewScope(option);

        await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Plain("a", Nothing)));
    }

    [Fact]
    public async Task Lock_is_released_after_Send_if_the_transaction_is_already_aborted()
    {
        using var scope = NewScope();
        Transaction.Current!.Rollback();

        await _app.Sender.Send(new Plain("a", Nothing));

        await _app.ShouldBeFreeAsync("a");
    }

    private static TransactionScope NewScope(TransactionScopeOption option = TransactionScopeOption.Required) =>
        new(option, TransactionScopeAsyncFlowOption.Enabled);
}
