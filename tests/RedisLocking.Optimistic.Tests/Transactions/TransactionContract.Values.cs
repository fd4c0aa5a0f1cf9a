namespace RedisLocking.Optimistic.Tests.Transactions;

public abstract partial class TransactionContract<TFixture>
{
    [Fact]
    public async Task Numeric_values_are_compared_numerically()
    {
        await Store.PutAsync("a", 9);
        await Store.PutAsync("b", -0.5);

        (await EvaluateAsync(Compare.Value("a").Less(10))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").Equal(9.0))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").Greater(8.999))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").NotEqual(9))).ShouldBeFalse();
        (await EvaluateAsync(Compare.Value("b").Less(0))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("b").Equal(-0.5))).ShouldBeTrue();
    }

    [Fact]
    public async Task Strings_are_compared_in_byte_order()
    {
        await Store.PutAsync("a", "Zürich\n");

        (await EvaluateAsync(Compare.Value("a").Equal("Zürich\n"))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").Less("a"))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").Greater("Zur"))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").Greater("Zürich"))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("a").Less("Zürich\n"))).ShouldBeFalse();
    }

    [Fact]
    public async Task Boolean_values_are_compared_as_booleans()
    {
        await Store.PutAsync("flag", true);

        (await EvaluateAsync(Compare.Value("flag").Equal(true))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("flag").NotEqual(false))).ShouldBeTrue();
        (await EvaluateAsync(Compare.Value("flag").Equal(false))).ShouldBeFalse();
        (await EvaluateAsync(Compare.Value("flag").Equal("true"))).ShouldBeFalse();
        (await EvaluateAsync(Compare.Value("nothing").Equal(false))).ShouldBeFalse();
    }

    [Fact]
    public async Task Objects_are_compared_by_JSON_content()
    {
        var order = new Order("ann", [1, 2], new Dictionary<string, double> { ["x"] = 0.1, ["y"] = 2 }, Note: null);
        await Store.PutAsync("order", order);

        // The same content with a different property order, spacing, escaping and number format.
        var equivalentJson = """{ "note":null, "more": {"y": 2.0, "x" : 1e-1}, "lines": [1 , 2], "customer":"\u0061nn" }"""u8.ToArray();
        await OtherStore.ExecuteAsync(new TransactionRequest([], [Operation.Put("equivalent", equivalentJson)], []));

        foreach (var key in (string[])["order", "equivalent"])
        {
            (await EvaluateAsync(Compare.Value(key).Equal(order))).ShouldBeTrue(key);
            (await EvaluateAsync(Compare.Value(key).NotEqual(order))).ShouldBeFalse(key);
            (await EvaluateAsync(Compare.Value(key).Equal(order with { Lines = [2, 1] }))).ShouldBeFalse(key);
            (await EvaluateAsync(Compare.Value(key).Equal(order with { Lines = [] }))).ShouldBeFalse(key);
            (await EvaluateAsync(Compare.Value(key).Equal(order with { Note = "" }))).ShouldBeFalse(key);
        }

        (await EvaluateAsync(Compare.Value("nothing").NotEqual(order))).ShouldBeTrue();
    }

    // Redis decodes numbers as doubles, so values.lua requires identical bytes if the JSON has a run of 16 digits or periods outside a string.
    // These rows have such a run inside a string, where it must be ignored. The last row also has escapes and brackets that could mislead that scan.
    [Theory]
    [InlineData("""{"card":"4111111111111111","a":1}""", """{"a":1,"card":"4111111111111111"}""")]
    [InlineData("""{"a":"wait ................","b":[]}""", """{"b":[ ],"a":"wait ................"}""")]
    [InlineData("""["\\","4111111111111111\"","[]"]""", """["\u005c", "4111111111111111\u0022", "\u005b]"]""")]
    public async Task Long_digit_runs_in_strings_do_not_affect_JSON_equality(string stored, string other)
    {
        await Store.ExecuteAsync(new TransactionRequest([], [Operation.Put("a", System.Text.Encoding.UTF8.GetBytes(stored))], []));

        (await EvaluateAsync(new Comparison(ComparisonTarget.Json, "a", ComparisonOperator.Equal, other))).ShouldBeTrue();
    }

    // Redis decodes numbers as doubles, and an empty array as an empty object, so a comparison of the decoded values alone would confuse some pairs.
    // The rows with 1234567890123456 target the marker that values.lua substitutes for an empty array. It must not be substituted inside a string.
    [Theory]
    [InlineData("[9007199254740993]", "[9007199254740992]")]
    [InlineData("[0.12345678901234567]", "[0.12345678901234568]")]
    [InlineData("""{"a":[],"b":{}}""", """{"a":{},"b":[]}""")]
    [InlineData("[]", "{}")]
    [InlineData("""["[]"]""", """["[ ]"]""")]
    [InlineData("""["[]"]""", """["[1234567890123456]"]""")]
    [InlineData("""["\"[]"]""", """["\"[1234567890123456]"]""")]
    [InlineData("""["\\",9007199254740993]""", """["\\",9007199254740992]""")]
    [InlineData("null", "false")]
    [InlineData("""{"a":null}""", "{}")]
    [InlineData("""{"1":2}""", "[2]")]
    public async Task Similar_JSON_values_are_not_equal(string stored, string other)
    {
        await Store.ExecuteAsync(new TransactionRequest([], [Operation.Put("a", System.Text.Encoding.UTF8.GetBytes(stored))], []));

        (await EvaluateAsync(new Comparison(ComparisonTarget.Json, "a", ComparisonOperator.Equal, stored))).ShouldBeTrue();
        (await EvaluateAsync(new Comparison(ComparisonTarget.Json, "a", ComparisonOperator.Equal, other))).ShouldBeFalse();
        (await EvaluateAsync(new Comparison(ComparisonTarget.Json, "a", ComparisonOperator.NotEqual, other))).ShouldBeTrue();
    }

    [Fact]
    public void JSON_comparison_requires_valid_JSON_and_an_equality_operator()
    {
        Should.Throw<ArgumentException>(() => new Comparison(ComparisonTarget.Json, "a", ComparisonOperator.Greater, "{}"))
            .Message.ShouldContain("only Equal and NotEqual");
        Should.Throw<ArgumentException>(() => new Comparison(ComparisonTarget.Json, "a", ComparisonOperator.Equal, "{a}"))
            .Message.ShouldContain("is not valid JSON: '{a}'");
        Should.Throw<ArgumentException>(() => new TransactionRequest([Compare.Value("a").Equal(new Order("ann", [], [], Note: null))], [], []))
            .Message.ShouldContain("Use store.Txn()");
    }

    [Fact]
    public async Task ChangeCount_counts_changes_since_the_entry_was_created()
    {
        (await EvaluateAsync(Compare.ChangeCount("a").Equal(0))).ShouldBeTrue();
        await Store.PutAsync("a", 1);
        (await EvaluateAsync(Compare.ChangeCount("a").Equal(1))).ShouldBeTrue();
        await Store.PutAsync("a", 2);
        (await EvaluateAsync(Compare.ChangeCount("a").Equal(2))).ShouldBeTrue();
        (await EvaluateAsync(Compare.ChangeCount("a").Less(2))).ShouldBeFalse();
        await Store.DeleteAsync("a");
        await Store.PutAsync("a", 3);
        (await EvaluateAsync(Compare.ChangeCount("a").Equal(1))).ShouldBeTrue();
    }

    [Fact]
    public async Task Transaction_can_consist_of_only_conditions()
    {
        await Store.PutAsync("a", 1);

        (await Store.Txn().If(Compare.Exists("a"), Compare.Absent("b")).CommitAsync()).Succeeded.ShouldBeTrue();
        (await Store.Txn().If(Compare.Exists("a"), Compare.Exists("b")).CommitAsync()).Succeeded.ShouldBeFalse();
    }

    [Fact]
    public async Task Missing_value_or_value_of_another_type_is_not_equal()
    {
        await Store.PutAsync("number", 1);
        await Store.PutAsync("object", new { A = 1 });
        await Store.PutAsync("true", true);
        await Store.PutAsync<string?>("null", null);

        foreach (var key in (string[])["number", "object", "true", "null", "nothing"])
        {
            (await EvaluateAsync(Compare.Value(key).Equal("1"))).ShouldBeFalse();
            (await EvaluateAsync(Compare.Value(key).NotEqual("1"))).ShouldBeTrue();
        }

        (await EvaluateAsync(Compare.Value("nothing").Greater(0))).ShouldBeFalse();
        (await EvaluateAsync(Compare.Value("nothing").Less(0))).ShouldBeFalse();
    }

    [Theory]
    [InlineData("number", "a number, which is neither greater nor less than a string")]
    [InlineData("object", "an object or array, which")]
    [InlineData("true", "a boolean")]
    [InlineData("null", "null")]
    public async Task Ordering_comparison_of_incompatible_types_throws_and_changes_nothing(string key, string description)
    {
        await Store.PutAsync("number", 1);
        await Store.PutAsync("object", new { A = 1 });
        await Store.PutAsync("true", true);
        await Store.PutAsync<string?>("null", null);

        var exception = await Should.ThrowAsync<InvalidOperationException>(async () =>
            await Store.Txn().Then(Op.Put("number", 2), Op.Txn([Compare.Value(key).Greater("x")], [Op.Put("a", 1)])).CommitAsync());

        exception.Message.ShouldContain($"The value of '{key}' is {description}");

        // The put that precedes the failed comparison is discarded.
        (await Store.GetAsync<int>("number"))!.Value.ShouldBe(1);
    }

    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.PositiveInfinity)]
    [InlineData(9007199254740993)] // 2^53 + 1, which a double can't represent.
    public void Nonfinite_or_imprecise_numbers_are_rejected_in_comparisons(double number) =>
        Should.Throw<ArgumentOutOfRangeException>(() => Compare.Value("a").Greater(number));

    [Fact]
    public void Negative_version_is_rejected_in_comparisons() =>
        Should.Throw<ArgumentOutOfRangeException>(() => Compare.Version("a").Equal(-1)).Message.ShouldContain("integer from 0");

    [Fact]
    public async Task More_than_1000_operations_are_rejected_at_any_nesting_level()
    {
        var thousand = Enumerable.Range(0, 1000).Select(i => (IOp)Op.Put($"k{i}", i)).ToList();
        (await Store.Txn().Then(thousand).CommitAsync()).Succeeded.ShouldBeTrue();
        (await Store.GetAsync<int>("k999"))!.Value.ShouldBe(999);

        IOp[] tooManyOperations = [.. thousand, Op.Delete("more")];
        await AssertRejectedAsync(() => Store.Txn().Then(tooManyOperations).CommitAsync(), "has 1001 operations; at most 1000");

        // A nested transaction counts as one operation, in addition to the operations that it contains.
        await AssertRejectedAsync(() => Store.Txn().Then(Op.Txn([], [Op.Txn([], thousand)])).CommitAsync(), "has 1001 operations");

        Comparison[] tooManyComparisons = [.. Enumerable.Repeat(Compare.Exists("a"), 1001)];
        await AssertRejectedAsync(() => Store.Txn().If(tooManyComparisons).Then([]).CommitAsync(), "1001 comparisons");
    }

    [Fact]
    public async Task More_than_16_nesting_levels_are_rejected()
    {
        // Nest 15 transactions. The outer transaction is the 16th level.
        var deepest = Op.Txn([], [Op.Put("a", 1)]);
        for (var level = 2; level < 16; level++)
            deepest = Op.Txn([], [deepest]);
        (await Store.Txn().Then(deepest).CommitAsync()).Of(deepest).Succeeded.ShouldBeTrue();

        await AssertRejectedAsync(() => Store.Txn().Then(Op.Txn([], [deepest])).CommitAsync(), "17 levels");
    }

    [Fact]
    public async Task Empty_transaction_or_duplicate_operation_is_rejected()
    {
        await AssertRejectedAsync(() => Store.Txn().Then([]).CommitAsync(), "at least one comparison or operation");

        var put = Op.Put("a", 1);
        await AssertRejectedAsync(() => Store.Txn().Then(put, Op.Txn([], [put])).CommitAsync(), "occurs twice");
    }

    private static async Task AssertRejectedAsync(Func<ValueTask<TransactionResult>> buildAndCommit, string expectedMessage)
    {
        var exception = await Should.ThrowAsync<ArgumentException>(async () => await buildAndCommit());
        exception.Message.ShouldContain(expectedMessage);
    }

    private sealed record Order(string Customer, int[] Lines, Dictionary<string, double> More, string? Note);
}
