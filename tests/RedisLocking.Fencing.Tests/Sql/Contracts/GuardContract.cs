using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests which leases the fence accepts and rejects when transactions don't overlap.</summary>
public abstract class GuardContract(Driver driver)
{
    [Fact]
    public async Task Stale_holder_is_rejected_and_its_write_is_discarded()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.WriteAsync(new TestLease("order:42", 2));

        var exception = await database.WriteAsync(new TestLease("order:42", 1)).ShouldThrowAsync<LockLostException>();

        exception.Name.ShouldBe(new LockName("order:42"));
        exception.Message.ShouldContain("lock_fence");
        (await database.ReadTokensAsync()).ShouldBe([2]);
    }

    [Fact]
    public async Task Newer_holders_are_accepted_and_the_fence_row_stores_the_newest()
    {
        await using var database = await TestDatabase.CreateAsync(driver);

        await database.WriteAsync(new TestLease("order:42", 1, "first"));
        await database.WriteAsync(new TestLease("order:42", 2, "second"));
        await database.WriteAsync(new TestLease("order:43", 1, "other"));

        (await database.ReadFencesAsync()).ShouldBe(["order:42 2 second", "order:43 1 other"]);
    }

    [Fact]
    public async Task One_lease_can_guard_multiple_transactions()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var lease = new TestLease("order:42", 7);

        await database.WriteAsync(lease);
        await database.WriteAsync(lease);

        (await database.ReadTokensAsync()).ShouldBe([7, 7]);
    }

    // A failover to a Redis server whose clock is behind can issue a token again.
    [Fact]
    public async Task Same_token_from_another_lease_is_rejected()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.WriteAsync(new TestLease("order:42", 7, "first"));

        await database.WriteAsync(new TestLease("order:42", 7, "FIRST")).ShouldThrowAsync<LockLostException>();

        (await database.ReadFencesAsync()).ShouldBe(["order:42 7 first"]);
    }

    [Fact]
    public async Task RaiseAsync_rejects_older_leases_and_accepts_newer_ones()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.WriteAsync(new TestLease("order:42", 7, "evicted"));
        await RaiseAsync(database, 9);

        await database.WriteAsync(new TestLease("order:42", 7, "evicted")).ShouldThrowAsync<LockLostException>();
        await database.WriteAsync(new TestLease("order:42", 10, "next"));

        // A lower token doesn't change the fence row.
        await RaiseAsync(database, 8);

        (await database.ReadFencesAsync()).ShouldBe(["order:42 10 next"]);
    }

    [Fact]
    public async Task Rolled_back_transaction_leaves_the_fence_row_unchanged()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using (var writer = await database.BeginAsync())
            await database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 9));

        await database.WriteAsync(new TestLease("order:42", 8));

        (await database.ReadTokensAsync()).ShouldBe([8]);
    }

    [Fact]
    public async Task Lost_lease_is_rejected_without_accessing_the_database()
    {
        // The database has no tables, so the guard statement would throw a different exception.
        await using var database = await TestDatabase.CreateAsync(driver, withTables: false);

        await database.WriteAsync(new TestLease("order:42", 1) { IsLost = true }).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Every_lock_name_has_a_separate_fence_row()
    {
        var stem = new string('x', LockName.MaxBytes - 1);
        string[] names =
        [
            "nul\0byte", "nul\\0byte", "back\\slash", "back\\\\slash", "quote'; DROP TABLE writes --", "{table} @resource ? %25",
            "é", "e\u0301", "e", "E", "e ", "e  ", "e \\", "e\0",
            "ß", "ss", "😀", "😁", " ", "\t", "1", "01",
            stem + "a", stem + "b", stem + " ", stem, new('\\', LockName.MaxBytes), new('\0', LockName.MaxBytes),
        ];
        await using var database = await TestDatabase.CreateAsync(driver);

        foreach (var name in names)
            await database.GuardAsync(new TestLease(name, 2));

        (await database.CountAsync("lock_fence")).ShouldBe(names.Length);
        foreach (var name in names)
            await database.GuardAsync(new TestLease(name, 1)).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Lease_of_multiple_locks_is_recorded_for_all_of_them_or_for_none()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var a = new TestLease("account:a", 5, "a5");
        var b = new TestLease("account:b", 5, "b5");

        await database.WriteAsync(new TestLease("account:a", 5) { Parts = [a, b] });
        (await database.ReadFencesAsync()).ShouldBe(["account:a 5 a5", "account:b 5 b5"]);

        // The first lock has a newer token, but the second has an older one.
        var late = new TestLease("account:a", 6) { Parts = [new TestLease("account:a", 6), new TestLease("account:b", 4)] };
        (await database.WriteAsync(late).ShouldThrowAsync<LockLostException>()).Name.ShouldBe(b.Name);
        (await database.ReadFencesAsync()).ShouldBe(["account:a 5 a5", "account:b 5 b5"]);
    }

    [Theory]
    [InlineData("committed")]
    [InlineData("rolled back")]
    [InlineData("closed")]
    public async Task GuardAsync_throws_for_a_transaction_that_is_no_longer_active(string transactionState)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using var writer = await database.BeginAsync();
        await (transactionState switch
        {
            "committed" => writer.CommitAsync(),
            "rolled back" => writer.RollbackAsync(),
            _ => writer.Connection.CloseAsync(),
        });

        var exception = await Should.ThrowAsync<ArgumentException>(() => database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 1)));

        exception.ParamName.ShouldBe("transaction");
        (await database.ReadFencesAsync()).ShouldBeEmpty();
    }

    private static async Task RaiseAsync(TestDatabase database, long token)
    {
        await using var administrator = await database.BeginAsync();
        await database.Fence.RaiseAsync(administrator.Transaction, "order:42", new FencingToken(token)).WithTestTimeout();
        await administrator.CommitAsync();
    }
}
