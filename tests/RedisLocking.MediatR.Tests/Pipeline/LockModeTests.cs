using MediatR;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests requests that use read locks, write locks, and semaphores.</summary>
[Tier.Unit]
public sealed class LockModeTests : IAsyncDisposable
{
    private readonly TestApp _app = new();

    public LockModeTests() => _app
        .Handle<Show, string>(_ => "shown")
        .Handle<ShowShared, string>(_ => "shown")
        .Handle<Mail, string>(_ => "sent")
        .Handle<Change, string>(async (change, ct) => change.Then is null ? "changed" : await _app.Sender.Send(change.Then, ct))
        .Handle<ChangeShared, string>(_ => "changed")
        .Handle<Browse, string>(async (browse, ct) => await _app.Sender.Send(browse.Then, ct))
        .Handle<MailTwice, string>(async (mail, ct) => await _app.Sender.Send(new Mail(mail.Server), ct));

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Read_requests_run_concurrently_and_write_requests_run_exclusively()
    {
        await using (await _app.Locks.ReadLock("catalog:1").AcquireAsync(TimeSpan.Zero))
        {
            (await _app.Sender.Send(new Show(1))).ShouldBe("shown");
            await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Change(1)));
        }

        await using (await _app.Locks.WriteLock("catalog:1").AcquireAsync(TimeSpan.Zero))
            await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Show(1)));
        (await _app.Sender.Send(new Change(1))).ShouldBe("changed");
    }

    [Fact]
    public async Task Concurrent_requests_are_limited_to_the_number_of_permits()
    {
        await using var first = await _app.Locks.Semaphore("smtp:1", 2).AcquireAsync(TimeSpan.Zero);
        (await _app.Sender.Send(new Mail(1))).ShouldBe("sent");

        await using var second = await _app.Locks.Semaphore("smtp:1", 2).AcquireAsync(TimeSpan.Zero);
        await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Mail(1)));
    }

    [Fact]
    public async Task ShareHeld_request_runs_under_a_compatible_read_or_write_lease()
    {
        (await _app.Sender.Send(new Browse(1, new ShowShared(1)))).ShouldBe("shown");
        (await _app.Sender.Send(new Change(1, new ShowShared(1)))).ShouldBe("shown");
        (await _app.Sender.Send(new Change(1, new ChangeShared(1)))).ShouldBe("changed");
    }

    [Fact]
    public async Task ShareHeld_write_request_throws_under_a_read_lease()
    {
        var exception = await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Browse(1, new ChangeShared(1))));

        exception.Name.ShouldBe(new LockName("catalog:1"));
        exception.Message.ShouldContain($"Request {typeof(ChangeShared).FullName} cannot share that lease, because it needs the write lock");
    }

    [Fact]
    public async Task Nested_read_request_throws_without_ShareHeld() =>
        await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Browse(1, new Show(1))));

    [Fact]
    public async Task Nested_request_acquires_a_second_permit() => (await _app.Sender.Send(new MailTwice(1))).ShouldBe("sent");

    [Locked("catalog:{Id}", Mode = LockMode.Read)]
    private sealed record Show(int Id) : IRequest<string>;

    [Locked("catalog:{Id}", Mode = LockMode.Read)]
    private sealed record Browse(int Id, IRequest<string> Then) : IRequest<string>;

    [Locked("catalog:{Id}", Mode = LockMode.Read, ShareHeld = true)]
    private sealed record ShowShared(int Id) : IRequest<string>;

    [Locked("catalog:{Id}", Mode = LockMode.Write)]
    private sealed record Change(int Id, IRequest<string>? Then = null) : IRequest<string>;

    [Locked("catalog:{Id}", Mode = LockMode.Write, ShareHeld = true)]
    private sealed record ChangeShared(int Id) : IRequest<string>;

    [Locked("smtp:{Server}", Permits = 2)]
    private sealed record Mail(int Server) : IRequest<string>;

    [Locked("smtp:{Server}", Permits = 2)]
    private sealed record MailTwice(int Server) : IRequest<string>;
}
