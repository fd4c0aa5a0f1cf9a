using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Transactions;

/// <summary>Tests conditional transactions: their conditions, their two branches, and the result of each operation.</summary>
public abstract partial class TransactionContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Then_branch_runs_when_all_conditions_are_true_and_returns_each_result()
    {
        var a = await Store.PutAsync("a", 1);
        var put = Op.Put("b", "new");
        var delete = Op.Delete("a");
        var get = Op.Get<int>("a");

        var result = await Store.Txn().If(Compare.Version("a").Equal(a.Version), Compare.Absent("b")).Then(put, delete).Else(get).CommitAsync();

        result.Succeeded.ShouldBeTrue();
        result.Of(put).Value.ShouldBe("new");
        result.Of(put).ModifyRevision.ShouldBe(result.Revision);
        result.Of(delete).ShouldBeTrue();

        // The Else branch didn't run, so its operation has no result.
        Should.Throw<InvalidOperationException>(() => result.Of(get));
        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Else_branch_runs_when_any_condition_is_false()
    {
        var a = await Store.PutAsync("a", 1);
        var get = Op.Get<int>("a");

        var result = await Store.Txn().If(Compare.Exists("a"), Compare.Version("a").Greater(a.Version))
            .Then(Op.Put("a", 2)).Else(get, Op.Put("b", 3)).CommitAsync();

        result.Succeeded.ShouldBeFalse();
        result.Of(get).ShouldBe(a);
        (await Store.GetAsync<int>("b"))!.Value.ShouldBe(3);
    }

    [Fact]
    public async Task Operations_see_previous_writes_and_share_one_revision()
    {
        var put = Op.Put("a", 1);
        var again = Op.Put("a", 2);
        var get = Op.Get<int>("a");
        var delete = Op.Delete("a");
        var getAfterDelete = Op.Get<int>("a");
        var created = Op.Put("a", 3);

        var result = await Store.Txn().Then(put, again, get, delete, getAfterDelete, created).CommitAsync();

        result.Of(get)!.Value.ShouldBe(2);
        result.Of(again).Version.ShouldBe(result.Of(put).Version);
        result.Of(getAfterDelete).ShouldBeNull();
        result.Of(created).CreateRevision.ShouldBe(result.Revision);
        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(3);
    }

    [Fact]
    public async Task Nested_conditions_see_previous_writes_of_the_transaction()
    {
        var inner = Op.Get<string>("b");
        var outer = Op.Put("a", 5);
        var nested = Op.Txn(
            [Compare.Value("a").Equal(5)],
            [Op.Put("b", "five"), inner, Op.Txn([Compare.Absent("b")], [Op.Delete("a")], [Op.Put("c", "deep")])],
            [Op.Put("b", "other")]);

        var result = await Store.Txn().If(Compare.Absent("a")).Then(outer, nested).CommitAsync();

        result.Of(nested).Succeeded.ShouldBeTrue();
        result.Of(inner)!.Value.ShouldBe("five");
        (await Store.GetAllAsync<string>(["b", "c"])).Select(entry => entry?.Value).ShouldBe(["five", "deep"]);
    }

    [Fact]
    public async Task Read_only_transaction_does_not_consume_a_revision()
    {
        var a = await Store.PutAsync("a", 1);
        var result = await Store.Txn().If(Compare.Exists("b")).Then(Op.Put("b", 1)).Else(Op.Get<int>("a"), Op.Delete("b")).CommitAsync();

        result.Revision.ShouldBe(a.ModifyRevision);
    }

    [Theory]
    [InlineData(0, "==", true)]
    [InlineData(1, "==", false)]
    [InlineData(0, "!=", false)]
    [InlineData(1, "!=", true)]
    [InlineData(-1, ">", true)]
    [InlineData(0, ">", false)]
    [InlineData(1, "<", true)]
    [InlineData(0, "<", false)]
    public async Task Versions_and_revisions_support_every_comparison_operator(int offset, string operation, bool expected)
    {
        // Write twice, so that the version and the modify revision differ from the create revision.
        await Store.PutAsync("a", 0);
        var a = await Store.PutAsync("a", 1);

        (await EvaluateAsync(CreateComparison(Compare.Version("a"), a.Version + offset))).ShouldBe(expected);
        (await EvaluateAsync(CreateComparison(Compare.CreateRevision("a"), a.CreateRevision + offset))).ShouldBe(expected);
        (await EvaluateAsync(CreateComparison(Compare.ModifyRevision("a"), a.ModifyRevision + offset))).ShouldBe(expected);

        Comparison CreateComparison(NumberComparison compare, long number) => operation switch
        {
            "==" => compare.Equal(number),
            "!=" => compare.NotEqual(number),
            ">" => compare.Greater(number),
            _ => compare.Less(number),
        };
    }

    [Fact]
    public async Task Missing_entry_has_version_and_revisions_of_zero()
    {
        (await EvaluateAsync(Compare.Version("a").Equal(0))).ShouldBeTrue();
        (await EvaluateAsync(Compare.CreateRevision("a").Less(1))).ShouldBeTrue();
        (await EvaluateAsync(Compare.ModifyRevision("a").Greater(0))).ShouldBeFalse();
        (await EvaluateAsync(Compare.Exists("a"))).ShouldBeFalse();
    }

    private async Task<bool> EvaluateAsync(Comparison comparison) => (await Store.Txn().If(comparison).Then([]).CommitAsync()).Succeeded;
}
