using MediatR;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using static RedisLocking.EntityFrameworkCore.Tests.Support.OrderDb;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the saves of a sender that shares its context with a handler for which a behavior has stopped waiting.</summary>
[Tier.Unit]
public sealed class AbandonedChangesTests(Databases databases) : IAsyncLifetime
{
    private const string LockName = "order";

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private TestLocks _locks = null!;
    private ServiceProvider _services = null!;
    private AsyncServiceScope _scope;
    private int _orderId;

    public enum Change
    {
        Property,
        AddedChild,
        RemovedChild,
        ReplacedOwnedObject,
        ClearedReference,
        RemovedManyToManyLink,
    }

    public static MatrixTheoryData<Change, bool> ChangesAndFlag => new(Enum.GetValues<Change>(), [false, true]);

    private OrderDb Db => _scope.ServiceProvider.GetRequiredService<OrderDb>();

    private ISender Sender => _scope.ServiceProvider.GetRequiredService<ISender>();

    public async ValueTask InitializeAsync()
    {
        var database = await databases.GetForClassAsync(Provider.Sqlite, GetType(), database => new OrderDb(database.Options<OrderDb>().Options));
        _locks = new TestLocks(_time);
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(_log)
            .AddRedisLocks()
            .AddTestLocking(_locks)
            .AddDbContext<OrderDb>(database.Configure)
            .AddFence<OrderDb>();
        _services = ScriptedRequest.AddTo(services).BuildServiceProvider(validateScopes: true);
        _scope = _services.CreateAsyncScope();

        await using var db = new OrderDb(database.Options<OrderDb>().Options);
        var order = db.Add(new Order { Destination = new Address(), Customer = new Customer(), Lines = { new Line() }, Tags = { new Tag() } }).Entity;
        await db.SaveChangesAsync();
        await db.Database.ExecuteSqlRawAsync("DELETE FROM lock_fence");
        _orderId = order.Id;
    }

    public async ValueTask DisposeAsync()
    {
        await _scope.DisposeAsync();
        await _services.DisposeAsync();
        await _locks.DisposeAsync();
        _log.Dispose();
    }

    [Theory]
    [MemberData(nameof(ChangesAndFlag))]
    public async Task Lock_of_a_completed_handler_is_held_until_a_unit_of_work_has_saved_its_change(Change change, bool changesAfterSend)
    {
        var call = await AbandonWithChangeAsync(change, changesAfterSend);
        await call.CompleteAsync();

        await Should.ThrowAsync<LockConflictException>(IncrementElsewhereAsync);
        await Eventually.BecomesTrueAsync(CanReuseLeaseAsync, "the release is deferred");
        (await Db.SaveChangesAsync()).ShouldBePositive();

        await UntilReleasedAsync();
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Lock_is_held_until_the_handler_completes_if_a_unit_of_work_saves_first()
    {
        var call = await AbandonWithChangeAsync(Change.Property, changesAfterSend: false);

        await Db.SaveChangesAsync();

        await Should.ThrowAsync<LockConflictException>(IncrementElsewhereAsync);
        await CompleteAndReleaseAsync(call);
        await TotalShouldBeAsync(1);
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Hung_handler_holds_its_lock_beyond_the_TTL_and_its_change_remains_fenced()
    {
        var call = await AbandonWithChangeAsync(Change.Property, changesAfterSend: false);

        _time.Advance(LeaseOptions.DefaultTtl * 3);

        await Should.ThrowAsync<LockConflictException>(IncrementElsewhereAsync);
        _locks.Lose(LockName);
        await IncrementElsewhereAsync();
        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        await call.CompleteAsync();
    }

    [Theory]
    [MemberData(nameof(ChangesAndFlag))]
    public async Task Sender_cannot_save_the_change_of_a_running_handler_after_a_newer_holder(Change change, bool usesContextAfterSend)
    {
        var call = await AbandonAsync(timesOut: false, () => usesContextAfterSend ? Task.CompletedTask : ChangeAsync(change));
        if (usesContextAfterSend)
            await call.ResumeAsync(() => ChangeAsync(change));
        _locks.Lose(LockName);
        await IncrementElsewhereAsync();

        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());

        await call.CompleteAsync();
    }

    [Theory]
    [MemberData(nameof(ChangesAndFlag))]
    public async Task Catch_block_cannot_save_the_change_of_a_completed_handler_after_a_newer_holder(Change change, bool usesContextAfterSend)
    {
        var call = await AbandonAsync(timesOut: true, () => usesContextAfterSend ? Task.CompletedTask : ChangeAsync(change));
        if (usesContextAfterSend)
            await call.ResumeAsync(() => ChangeAsync(change));
        await call.CompleteAsync();
        await UntilReleasedAsync();
        await IncrementElsewhereAsync();

        Db.Add(new Job { HasFailed = true });

        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Catch_block_saves_its_own_changes_after_a_newer_holder_if_the_handler_has_none(bool completesHandler)
    {
        var job = Db.Add(new Job()).Entity;
        await Db.SaveChangesAsync();
        var call = await AbandonAsync(timesOut: true, () => Db.LoadOrderAsync(_orderId));
        job.HasFailed = true;
        job.Attempts.Add(new Attempt());
        Db.Add(new Job());
        if (completesHandler)
            await CompleteAndReleaseAsync(call);
        else
            _locks.Lose(LockName);
        await IncrementElsewhereAsync();

        (await Db.SaveChangesAsync()).ShouldBe(3);

        await call.CompleteAsync();
        _log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Change_that_might_be_from_a_catch_block_is_saved_with_a_warning_after_a_newer_holder(bool completesHandler)
    {
        var call = await AbandonAsync(timesOut: true, () => Db.LoadOrderAsync(_orderId));
        Db.Orders.Local.Single().Destination.City = "Oslo";
        if (completesHandler)
            await CompleteAndReleaseAsync(call);
        else
            _locks.Lose(LockName);
        await IncrementElsewhereAsync();

        (await Db.SaveChangesAsync()).ShouldBe(1);

        _log.CountEvent(LogEventIds.SavedAfterRequest).ShouldBe(1);
        await call.CompleteAsync();
    }

    [Fact]
    public async Task Catch_block_changes_an_entity_that_the_running_handler_has_saved_without_a_warning()
    {
        var call = await AbandonAsync(timesOut: true, () => ChangeAsync(Change.Property));
        await call.ResumeAsync(() => Db.SaveChangesAsync());

        Db.Orders.Local.Single().Destination.City = "Oslo";

        (await Db.SaveChangesAsync()).ShouldBe(1);
        _log.Lines.ShouldBeEmpty();
        await call.CompleteAsync();
    }

    [Fact]
    public async Task Entity_of_the_next_message_is_not_reported_as_old_if_an_abandoned_handler_completes_during_that_message()
    {
        var job = Db.Add(new Job()).Entity;
        await Db.SaveChangesAsync();
        Db.ChangeTracker.Clear();
        var call = await AbandonAsync(timesOut: true, () => Db.LoadOrderAsync(_orderId));

        await Sender.Send(new ScriptedRequest("job", async () =>
        {
            var loaded = await Db.Jobs.SingleAsync(other => other.Id == job.Id);
            await call.CompleteAsync();
            await Eventually.BecomesTrueAsync(() => !_locks.Held.Contains(LockName), "the first lock is released");
            loaded.HasFailed = true;
            await Db.SaveChangesAsync();
        }));

        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Catch_block_saves_its_own_changes_after_discarding_the_changes_of_the_handler()
    {
        var call = await AbandonAsync(timesOut: true, () => ChangeAsync(Change.Property));
        _locks.Lose(LockName);
        await IncrementElsewhereAsync();

        Db.ChangeTracker.Clear();
        Db.Add(new Job { HasFailed = true });

        (await Db.SaveChangesAsync()).ShouldBe(1);
        await call.CompleteAsync();
    }

    [Fact]
    public async Task Entities_are_no_longer_fenced_after_the_handler_has_saved_them_and_completed()
    {
        var call = await AbandonAsync(timesOut: false, () => ChangeAsync(Change.AddedChild));
        await call.ResumeAsync(() => Db.SaveChangesAsync());
        await CompleteAndReleaseAsync(call);
        await IncrementElsewhereAsync();

        Db.Orders.Local.Single().Destination.City = "Oslo";

        (await Db.SaveChangesAsync()).ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unit_of_work_does_not_lose_an_update_after_a_retry_under_the_lock(bool losesLease)
    {
        var hungAttempt = new TaskCompletionSource();
        var attempts = 0;
        await Sender.Send(new ScriptedRequest(LockName, () => ++attempts == 1 ? hungAttempt.Task : ChangeAsync(Change.Property))
        {
            Behave = next =>
            {
                _ = next();
                return next();
            },
        });

        if (losesLease)
        {
            _locks.Lose(LockName);
            await IncrementElsewhereAsync();
            await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        }
        else
        {
            hungAttempt.SetResult();
            await Should.ThrowAsync<LockConflictException>(IncrementElsewhereAsync);
            await Eventually.BecomesTrueAsync(CanReuseLeaseAsync, "the release is deferred");
            await Db.SaveChangesAsync();
        }

        hungAttempt.TrySetResult();
        await UntilReleasedAsync();
        await TotalShouldBeAsync(1);
    }

    [Fact]
    public async Task Second_request_of_the_scope_that_waits_for_the_lock_runs_after_the_handler_and_both_changes_are_saved()
    {
        var call = await AbandonAsync(timesOut: false, () => ChangeAsync(Change.Property));

        var second = Sender.Send(new ScriptedRequest.Waiting(LockName, () => ChangeAsync(Change.Property)));
        await call.CompleteAsync();
        await second.WithTestTimeout();
        await Db.SaveChangesAsync();

        await TotalShouldBeAsync(2);
    }

    [Fact]
    public async Task Handler_that_changes_the_context_on_another_thread_while_Send_returns_is_undisturbed_and_fenced()
    {
        const int MinLineCount = 200;
        var isBusy = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hasSendReturned = new TaskCompletionSource();
        var handler = Task.CompletedTask;
        var addedCount = 0;
        await Sender.Send(new ScriptedRequest(LockName, AddLinesAsync)
        {
            Behave = next =>
            {
                handler = Task.Run(next);
                return isBusy.Task;
            },
        });
        hasSendReturned.SetResult();
        await handler.WithTestTimeout();

        Db.ChangeTracker.Entries<Line>().Count(line => line.State == EntityState.Added).ShouldBe(addedCount);
        await Should.ThrowAsync<LockConflictException>(IncrementElsewhereAsync);
        _locks.Lose(LockName);
        await IncrementElsewhereAsync();
        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());

        async Task AddLinesAsync()
        {
            var order = await Db.LoadOrderAsync(_orderId);
            while (!hasSendReturned.Task.IsCompleted)
            {
                order.Lines.Add(new Line());
                Db.ChangeTracker.DetectChanges();
                addedCount++;
                if (addedCount == MinLineCount)
                    isBusy.SetResult();
            }
        }
    }

    private static void Apply(Change change, Order order)
    {
        Action apply = change switch
        {
            Change.Property => () => order.Total++,
            Change.AddedChild => () => order.Lines.Add(new Line()),
            Change.RemovedChild => order.Lines.Clear,
            Change.ReplacedOwnedObject => () => order.Destination = new Address { City = "Rome" },
            Change.ClearedReference => () => order.Customer = null,
            _ => order.Tags.Clear,
        };
        apply();
    }

    private Task<AbandonedCall> AbandonAsync(bool timesOut, Func<Task> work) => AbandonedCall.StartAsync(_scope.ServiceProvider, LockName, timesOut, work);

    private async Task ChangeAsync(Change change) => Apply(change, await Db.LoadOrderAsync(_orderId));

    private async Task<AbandonedCall> AbandonWithChangeAsync(Change change, bool changesAfterSend)
    {
        Order order = null!;
        var call = await AbandonAsync(timesOut: false, async () =>
        {
            order = await Db.LoadOrderAsync(_orderId);
            if (!changesAfterSend)
                Apply(change, order);
        });
        if (changesAfterSend)
            await call.ResumeAsync(() => Task.Run(() => Apply(change, order)));
        return call;
    }

    // The request of an abandoned handler completes in the background. Only then can its scope reuse the lease.
    private async Task<bool> CanReuseLeaseAsync() =>
        await Record.ExceptionAsync(() => Sender.Send(new ScriptedRequest(LockName, () => Task.CompletedTask))) is null;

    private async Task CompleteAndReleaseAsync(AbandonedCall call)
    {
        await call.CompleteAsync();
        await UntilReleasedAsync();
    }

    private Task UntilReleasedAsync() => Eventually.BecomesTrueAsync(() => _locks.Held.Count == 0, "the lock is released");

    private async Task IncrementElsewhereAsync()
    {
        await using var scope = _services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<OrderDb>();
        await scope.ServiceProvider.GetRequiredService<ISender>().Send(new ScriptedRequest(LockName, async () =>
        {
            var order = await db.LoadOrderAsync(_orderId);
            order.Total++;
            await db.SaveChangesAsync();
        }));
    }

    private async Task TotalShouldBeAsync(int expected)
    {
        var total = await Db.Orders.Where(order => order.Id == _orderId).Select(order => order.Total).SingleAsync();
        total.ShouldBe(expected);
    }
}
