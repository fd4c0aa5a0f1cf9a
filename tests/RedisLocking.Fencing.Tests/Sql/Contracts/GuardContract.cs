using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests which leases the fence accepts and rejects when transactions don't overlap.</summary>
public abstract class GuardContract(Driver driver)
{
    [Fact]
    public async Task A_stale_holder_is_refused_and_nothing_of_its_write_stays()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.WriteAsync(new TestLease("order:42", 2));

        var refused = await database.WriteAsync(new TestLease("order:42", 1)).ShouldThrowAsync<LockLostException>();

        refused.Name.ShouldBe(new LockName("order:42"));
        refused.Message.ShouldContain("lock_fence");
        (await database.TokensAsync()).ShouldBe([2]);
    }

    [Fact]
    public async Task Later_holders_pass_and_the_fence_keeps_the_latest()
    {
        await using var database = await TestDatabase.CreateAsync(driver);

        await database.WriteAsync(new TestLease("order:42", 1, "first"));
        await database.WriteAsync(new TestLease("order:42", 2, "second"));
        await database.WriteAsync(new TestLease("order:43", 1, "other"));

        (await database.FencesAsync()).ShouldBe(["order:42 2 second", "order:43 1 other"]);
    }

    [Fact]
    public async Task One_lease_guards_many_transactions()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var lease = new TestLease("order:42", 7);

        await database.WriteAsync(lease);
        await database.WriteAsync(lease);

        (await database.TokensAsync()).ShouldBe([7, 7]);
    }

    // A failover to a Redis server whose clock is behind can issue a token again.
    [Fact]
    public async Task The_same_token_of_another_lease_is_refused()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.WriteAsync(new TestLease("order:42", 7, "first"));

        await database.WriteAsync(new TestLease("order:42", 7, "FIRST")).ShouldThrowAsync<LockLostException>();

        (await database.FencesAsync()).ShouldBe(["order:42 7 first"]);
    }

    [Fact]
    public async Task A_fence_that_was_raised_refuses_who_came_before_and_nobody_after()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.WriteAsync(new TestLease("order:42", 7, "evicted"));
        await RaiseAsync(database, 9);

        await database.WriteAsync(new TestLease("order:42", 7, "evicted")).ShouldThrowAsync<LockLostException>();
        await database.WriteAsync(new TestLease("order:42", 10, "next"));
        await RaiseAsync(database, 8);

        (await database.FencesAsync()).ShouldBe(["order:42 10 next"]);
    }

    [Fact]
    public async Task A_transaction_that_is_rolled_back_leaves_the_fence_as_it_was()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using (var writer = await database.BeginAsync())
            await database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 9));

        await database.WriteAsync(new TestLease("order:42", 8));

        (await database.TokensAsync()).ShouldBe([8]);
    }

    [Fact]
    public async Task A_lease_that_is_known_to_be_lost_is_refused_without_asking_the_database()
    {
        await using var database = await TestDatabase.CreateAsync(driver, withTables: false);

        await database.WriteAsync(new TestLease("order:42", 1) { IsLost = true }).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Every_name_has_a_fence_of_its_own()
    {
        var stem = new string('x', LockName.MaxBytes - 1);
        string[] names =
        [
            "nul\0byte", "nul\\0byte", "back\\slash", "back\\\\slash", "quote'; DROP TABLE writes --", "{table} @resource ? %25", "é", "e\u0301", "e", "E",
            "e ", "e  ", "e \\", "e\0",
            "ß", "ss", "😀", "😁", " ", "\t", "1", "01", stem + "a", stem + "b", stem + " ", stem, new('\\', LockName.MaxBytes), new('\0', LockName.MaxBytes),
        ];
        await using var database = await TestDatabase.CreateAsync(driver);

        foreach (var name in names)
            await database.GuardAsync(new TestLease(name, 2));

        (await database.CountAsync("lock_fence")).ShouldBe(names.Length);
        foreach (var name in names)
            await database.GuardAsync(new TestLease(name, 1)).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task A_lease_of_several_locks_passes_with_each_of_them_or_not_at_all()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var a = new TestLease("account:a", 5, "a5");
        var b = new TestLease("account:b", 5, "b5");

        await database.WriteAsync(new TestLease("account:a", 5) { Parts = [a, b] });
        (await database.FencesAsync()).ShouldBe(["account:a 5 a5", "account:b 5 b5"]);

        var late = new TestLease("account:a", 6) { Parts = [new TestLease("account:a", 6), new TestLease("account:b", 4)] };
        (await database.WriteAsync(late).ShouldThrowAsync<LockLostException>()).Name.ShouldBe(b.Name);
        (await database.FencesAsync()).ShouldBe(["account:a 5 a5", "account:b 5 b5"]);
    }

    [Theory]
    [InlineData("committed")]
    [InlineData("rolled back")]
    [InlineData("closed")]
    public async Task GuardAsync_TransactionHasEnded_SaysSo(string how)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using var writer = await database.BeginAsync();
        await (how switch
        {
            "committed" => writer.CommitAsync(),
            "rolled back" => writer.RollbackAsync(),
            _ => writer.Connection.CloseAsync(),
        });

        var refused = await Should.ThrowAsync<ArgumentException>(() => database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 1)));

        refused.ParamName.ShouldBe("transaction");
        (await database.FencesAsync()).ShouldBeEmpty();
    }

    private static async Task RaiseAsync(TestDatabase database, long token)
    {
        await using var administrator = await database.BeginAsync();
        await database.Fence.RaiseAsync(administrator.Transaction, "order:42", new FencingToken(token)).WithPatience();
        await administrator.CommitAsync();
    }
}
