using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

// A nested guard saves the pending changes, unless they would overwrite a change of another transaction.
public abstract partial class ReloadTests
{
    public static TheoryData<string, string> Conflicts => new()
    {
        { "a list of values", "a list of values" },
        { "a reference is replaced", "a reference is replaced" },
        { "an owned object", "an owned object" },
        { "an owned object", "an owned object is removed" },
        { "an owned object is removed", "an owned object" },
        { "an owned object is replaced", "an owned object" },
        { "an owned object is added", "an owned object is added" },
        { "an owned element", "an owned element" },
        { "what an owned element owns is removed", "an owned element" },
        { "an owned element is removed", "an owned element" },
        { "JSON", "JSON" },
        { "JSON", "JSON is removed" },
        { "JSON is removed", "JSON" },
        { "JSON", "a JSON element is removed" },
        { "a JSON element is added", "a JSON element is added" },
        { "a JSON element is added", "the last JSON element is removed" },
        { "the last JSON element is removed", "JSON" },
        { "a JSON element is removed", "a JSON element is added" },
        { "a complex value", "a complex value" },
        { "a complex value", "a complex value is removed" },
        { "a complex value is removed", "a complex value" },
        { "a complex element", "a complex element" },
        { "a complex element", "a complex element is added" },
        { "a complex element is added", "a complex element" },
        { "a complex element is added", "a complex element is added" },
    };

    public static TheoryData<string, string> NonConflictingChanges => new()
    {
        { "an owned object", "a complex value" },
        { "an owned object is replaced", "JSON" },
        { "an owned element is added", "an owned element is added" },
        { "JSON", "an owned object" },
        { "a complex value", "a complex element" },
        { "a complex value", "another property of a complex value" },
        { "a complex element is added", "a list of values" },
    };

    [Theory]
    [MemberData(nameof(Conflicts))]
    public async Task Nested_guard_does_not_overwrite_the_change_of_another_transaction(string mine, string theirs)
    {
        await using var transaction = await BeginGuardedAsync();
        Changes[mine](_order);
        await ChangeExternallyAsync(theirs);

        await NestedGuardShouldRejectAsync();
    }

    [Fact]
    public async Task Saving_one_property_does_not_hide_that_another_is_stale()
    {
        await using var transaction = await BeginGuardedAsync();
        await ChangeExternallyAsync("a list of values");
        _order.Price!.Number++;
        await _db.SaveChangesAsync();
        _order.Labels.Add("mine");

        (await Should.ThrowAsync<InvalidOperationException>(() => _db.GuardAsync(FakeLease.New()))).Message.ShouldContain("Order is Modified");
    }

    [Theory]
    [InlineData("a complex value")]
    [InlineData("a complex value is removed")]
    public async Task Saving_one_column_of_a_complex_value_does_not_hide_that_another_is_stale(string mine)
    {
        await using var transaction = await BeginGuardedAsync();
        await ChangeExternallyAsync("a complex value");
        _order.Price!.Cents++;
        await _db.SaveChangesAsync();
        Changes[mine](_order);

        await NestedGuardShouldRejectAsync();
    }

    [Theory]
    [InlineData("a complex value")]
    [InlineData("a complex value is removed")]
    public async Task Saved_column_of_a_complex_value_is_not_compared(string mine)
    {
        await using var transaction = await BeginGuardedAsync();
        _order.Price!.Number++;
        await _db.SaveChangesAsync();
        await ChangeExternallyAsync("a complex value"); // As if the database had rounded it.
        Changes[mine](_order);

        await _db.GuardAsync(FakeLease.New());

        await transaction.CommitAsync();
        await ShouldBeAsStoredAsync();
    }

    [Fact]
    public async Task Failed_save_does_not_hide_that_a_property_is_stale()
    {
        await using var transaction = await BeginGuardedAsync();
        await ChangeExternallyAsync("a list of values");
        _order.Labels.Add("mine");

        // Deleting a row that doesn't exist makes the save fail.
        var missing = _db.Remove(new Customer { Id = -1 });
        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => _db.SaveChangesAsync());

        // Discard both changes, so that the next save succeeds without writing the stale property.
        _order.Labels.Clear();
        missing.State = EntityState.Detached;
        _db.Entry(_order).State = EntityState.Unchanged;
        await _db.SaveChangesAsync();
        _order.Labels.Add("mine");

        await NestedGuardShouldRejectAsync();
    }

    [Fact]
    public async Task Canceled_save_does_not_hide_that_a_property_is_stale()
    {
        await using var transaction = await BeginGuardedAsync();
        await ChangeExternallyAsync("a list of values");
        _order.Labels.Add("mine");
        await Should.ThrowAsync<OperationCanceledException>(() => _db.SaveChangesAsync(new CancellationToken(canceled: true)));

        await NestedGuardShouldRejectAsync();
    }

    [Theory]
    [InlineData("before the guard")]
    [InlineData("after the guard")]
    [InlineData("by the reload of an attached order")]
    public async Task Shadow_property_that_was_loaded_as_null_is_compared(string loaded)
    {
        await using var transaction = await BeginGuardedAsync();
        if (loaded == "after the guard")
        {
            _db.ChangeTracker.Clear();
            _order = await LoadAsync(_db);
        }
        else if (loaded == "by the reload of an attached order")
        {
            _db.ChangeTracker.Clear();
            _order = _db.Attach(new Order { Id = _id }).Entity;
            await _db.GuardAsync(FakeLease.New());
        }

        await ChangeExternallyAsync((db, order) => db.Entry(order).Property("Shadow").CurrentValue = "theirs");
        _db.Entry(_order).Property("Shadow").CurrentValue = "mine";

        await NestedGuardShouldRejectAsync();
    }

    [Fact]
    public async Task Shadow_property_of_an_owned_object_that_was_loaded_as_null_is_compared()
    {
        await using var transaction = await BeginGuardedAsync();
        await ChangeExternallyAsync((db, order) => db.Entry(order.Address!).Property("Shadow").CurrentValue = "theirs");
        _db.Entry(_order.Address!).Property("Shadow").CurrentValue = "mine";

        await NestedGuardShouldRejectAsync();
    }

    [Fact]
    public async Task Nested_guard_saves_a_shadow_property_of_an_attached_entity()
    {
        await ChangeElsewhereAsync((db, order) => db.Entry(order).Property("Shadow").CurrentValue = "old");
        await using var transaction = await BeginGuardedAsync();
        _db.ChangeTracker.Clear();
        var shadow = _db.Attach(new Order { Id = _id }).Property("Shadow");
        shadow.CurrentValue = "mine";

        await _db.GuardAsync(FakeLease.New());

        shadow.OriginalValue.ShouldBe("mine");
    }

    [Theory]
    [MemberData(nameof(NonConflictingChanges))]
    public async Task Nested_guard_saves_a_change_that_does_not_conflict_with_another_transaction(string mine, string theirs)
    {
        await using var transaction = await BeginGuardedAsync();
        Changes[mine](_order);
        await ChangeExternallyAsync(theirs);

        await _db.GuardAsync(FakeLease.New());

        await transaction.CommitAsync();
        await ShouldBeAsStoredAsync();
    }

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public async Task Nested_guard_saves_values_that_no_other_transaction_has_changed(string change)
    {
        await using var transaction = await BeginGuardedAsync();
        Changes[change](_order);

        await _db.GuardAsync(FakeLease.New());

        await transaction.CommitAsync();
        await ShouldBeAsStoredAsync();
    }

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public async Task Nested_guard_does_not_treat_an_earlier_save_as_a_change_of_another_transaction(string change)
    {
        await using var transaction = await BeginGuardedAsync();
        Changes[change](_order);
        await _db.SaveChangesAsync();
        _order.Address = new() { Number = 20 };
        _order.Price = new() { Number = 21 };
        _order.Discounts[0].Number = 22;
        _order.Document ??= new();
        _order.Document.Number = 23;

        await _db.GuardAsync(FakeLease.New());

        await transaction.CommitAsync();
        await ShouldBeAsStoredAsync();
    }

    [Theory]
    [InlineData(EntityState.Added)]
    [InlineData(EntityState.Modified)]
    [InlineData(EntityState.Deleted)]
    public async Task Nested_guard_saves_an_entity_that_is_added_updated_or_removed_as_a_whole(EntityState state)
    {
        await using var transaction = await BeginGuardedAsync();
        _db.ChangeTracker.Clear();
        var id = state == EntityState.Added ? new(Guid.NewGuid()) : _id;
        var order = new Order { Id = id, Address = new() { Number = 7 }, Document = new() { Number = 7 }, Price = new() { Number = 7 } };
        if (state == EntityState.Added)
            _db.Add(order);
        else if (state == EntityState.Modified)
            _db.Update(order);
        else
            _db.Remove(order);

        await _db.GuardAsync(FakeLease.New());

        var storedCount = await _db.Orders.CountAsync(stored => stored.Id == order.Id && stored.Address!.Number == 7);
        storedCount.ShouldBe(state == EntityState.Deleted ? 0 : 1);
    }

    private async Task<IDbContextTransaction> BeginGuardedAsync()
    {
        var transaction = await _db.Database.BeginTransactionAsync();
        await _db.GuardAsync(FakeLease.New());
        return transaction;
    }

    private async Task NestedGuardShouldRejectAsync()
    {
        var rejection = await Should.ThrowAsync<InvalidOperationException>(() => _db.GuardAsync(FakeLease.New()));
        rejection.Message.ShouldContain("has changes from before the guard");
    }

    private Task ChangeExternallyAsync(string change) => ChangeExternallyAsync((_, order) => Changes[change](order));

    // SQLite allows only one writer, so the change uses the same transaction. To the first context, it looks like another transaction's commit.
    private async Task ChangeExternallyAsync(Action<OrdersDb, Order> change)
    {
        await using var other = NewDb();
        other.Database.SetDbConnection(_db.Database.GetDbConnection());
        await other.Database.UseTransactionAsync(_db.Database.CurrentTransaction!.GetDbTransaction());
        var order = await LoadAsync(other);
        change(other, order);
        await other.SaveChangesAsync();
    }
}
