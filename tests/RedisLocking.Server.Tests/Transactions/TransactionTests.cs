using System.Net;
using System.Text.Json;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Transactions;

/// <summary>Tests transactions over HTTP, in memory and on Redis.</summary>
[Tier.Redis]
public sealed class TransactionTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Transaction_runs_Then_if_all_comparisons_succeed_and_Else_otherwise(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PutAsync("/v1/kv/stock:7", 1, ("If-None-Match", "*"));
        var sale = new
        {
            compare = new object[]
            {
                new { target = "value", key = "stock:7", @operator = "greater", operand = 0 },
                new { target = "version", key = "sale:42", @operator = "equal", operand = 0 },
            },
            then = new object[]
            {
                new { op = "put", key = "sale:42", value = "sold" },
                new { op = "put", key = "stock:7", value = 0 },
                new { op = "get", key = "sale:42" },
            },
            @else = new object[] { new { op = "get", key = "stock:7" }, new { op = "get", key = "nothing" } },
        };

        var sold = await service.Http.PostAsync("/v1/kv", sale);
        sold.Status.ShouldBe(HttpStatusCode.OK);
        sold["succeeded"].ShouldBe("True");
        var revision = sold.Json.GetProperty("revision").GetInt64();
        GetResults(sold)[0].ToString()
            .ShouldBe($$$"""{"op":"put","key":"sale:42","version":{{{revision}}},"createRevision":{{{revision}}},"modifyRevision":{{{revision}}}}""");
        var entry = $$$"""{"value":"sold","version":{{{revision}}},"createRevision":{{{revision}}},"modifyRevision":{{{revision}}}}""";
        GetResults(sold)[2].ToString().ShouldBe($$$"""{"op":"get","key":"sale:42","entry":{{{entry}}}}""");

        // The stock is now 0, so the same transaction runs its else branch.
        var rejected = await service.Http.PostAsync("/v1/kv", sale);
        rejected["succeeded"].ShouldBe("False");
        rejected["revision"].ShouldBe(sold["revision"]);
        GetResults(rejected)[0].GetProperty("entry").GetProperty("value").GetInt32().ShouldBe(0);
        GetResults(rejected)[1].ToString().ShouldBe("""{"op":"get","key":"nothing","entry":null}""");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Nested_transaction_sees_the_results_of_previous_operations(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);

        var response = await service.Http.PostAsync("/v1/kv", new
        {
            then = new object[]
            {
                new { op = "put", key = "{order:42}:head", value = new { state = "new" } },
                new { op = "group", key = "order:42" },
                new
                {
                    op = "transaction",
                    transaction = new
                    {
                        compare = new[] { new { target = "group", key = "order:42", @operator = "equal", operand = 0 } },
                        @else = new object[] { new { op = "delete", key = "{order:42}:head" }, new { op = "delete", key = "{order:42}:line" } },
                    },
                },
            },
        });

        var revision = response["revision"];
        GetResults(response)[1].ToString().ShouldBe($$$"""{"op":"group","key":"order:42","version":{{{revision}}}}""");
        GetResults(response)[2].GetProperty("op").GetString().ShouldBe("transaction");
        var nested = GetResults(response)[2].GetProperty("transaction");
        nested.GetProperty("succeeded").GetBoolean().ShouldBeFalse();
        nested.GetProperty("results")[0].ToString().ShouldBe($$$"""{"op":"delete","key":"{order:42}:head","version":{{{revision}}}}""");
        nested.GetProperty("results")[1].GetProperty("version").GetInt64().ShouldBe(0);
        (await service.Http.GetAsync("/v1/kv/{order:42}:head")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Incomparable_value_returns_422_and_changes_nothing(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PutAsync("/v1/kv/a", new { b = 1 }, ("If-None-Match", "*"));

        var response = await service.Http.PostAsync("/v1/kv", new
        {
            then = new object[]
            {
                new { op = "put", key = "c", value = 1 },
                new
                {
                    op = "transaction",
                    transaction = new
                    {
                        compare = new[] { new { target = "value", key = "a", @operator = "less", operand = 3 } },
                        then = new[] { new { op = "get", key = "a" } },
                    },
                },
            },
        });

        response.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
        response.Problem.ShouldBe("not-comparable");
        response["detail"].ShouldContain("The value of 'a' is an object or array");
        (await service.Http.GetAsync("/v1/kv/c")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Transaction_compares_JSON_objects_and_advances_sequences(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PutAsync("/v1/kv/a", new { b = true, c = new { d = 1 } }, ("If-None-Match", "*"));
        var body = new
        {
            compare = new object[]
            {
                new { target = "value", key = "a", @operator = "equal", operand = new { c = new { d = 1 }, b = true } },
                new { target = "changeCount", key = "a", @operator = "equal", operand = 1 },
                new { target = "sequence", key = "order", @operator = "less", operand = 4 },
            },
            then = new object[] { new { op = "next", key = "order", count = 2 }, new { op = "next", key = "order" } },
        };

        var response = await service.Http.PostAsync("/v1/kv", body);
        GetResults(response)[0].ToString().ShouldBe("""{"op":"next","key":"order","first":1,"last":2}""");
        GetResults(response)[1].GetProperty("first").GetInt64().ShouldBe(3);

        // The next number of the sequence is now 4, so the last comparison fails.
        (await service.Http.PostAsync("/v1/kv", body))["succeeded"].ShouldBe("False");

        await service.Http.PutAsync("/v1/sequences/order", new { range = new { maximum = 4 } });
        var exhausted = await service.Http.PostAsync("/v1/kv", new { body.then });
        exhausted.Status.ShouldBe(HttpStatusCode.Conflict);
        exhausted.Problem.ShouldBe("exhausted");
        exhausted["left"].ShouldBe("1");
    }

    [Fact]
    [Tier.System]
    public async Task Transaction_across_hash_slots_returns_400_with_both_keys()
    {
        await using var cluster = await RedisCluster.StartAsync();
        await using var service = await TestService.StartAsync(
            $"Redis:ConnectionString={cluster.ConnectionString}", "Redis:OperationDeadline=00:00:30", "Store:OperationDeadline=00:00:30");

        var crossSlot = await service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "get", key = "a" }, new { op = "get", key = "b" } } });
        crossSlot.Status.ShouldBe(HttpStatusCode.BadRequest);
        crossSlot["detail"].ShouldContain("'a' and 'b' are in different hash slots");

        var sameSlot = new[] { new { op = "put", key = "{a}1", value = 1 }, new { op = "put", key = "{a}2", value = 2 } };
        (await service.Http.PostAsync("/v1/kv", new { then = sameSlot })).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PostAsync("/v1/sequences/b"))["first"].ShouldBe("1");
    }

    private static JsonElement GetResults(ServiceResponse response) => response.Json.GetProperty("results");
}
