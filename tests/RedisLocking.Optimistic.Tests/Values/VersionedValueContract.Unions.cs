using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Optimistic.Tests.Values;

public abstract partial class VersionedValueContract<TFixture>
{
    [Fact]
    public async Task Union_is_read_back_with_its_case()
    {
        await Store.PutAsync("case", new Payment(new Charge { Amount = 5 }));
        await Store.PutAsync<Payment[]>("list", [true, new Charge { Amount = 6 }]);
        await Store.PutAsync("private setter", new Bill().Pay(7));

        (await OtherStore.GetValueAsync<Payment>("case")).Value.ShouldBeOfType<Charge>().Amount.ShouldBe(5);
        (await OtherStore.GetValueAsync<Payment[]>("list"))![1].Value.ShouldBeOfType<Charge>().Amount.ShouldBe(6);
        (await OtherStore.GetValueAsync<Bill>("private setter"))!.Payment.Value.ShouldBeOfType<Charge>().Amount.ShouldBe(7);
    }

    [Fact]
    public async Task Union_without_a_case_is_read_back()
    {
        await Store.PutAsync("a", default(OptionalCount));

        (await OtherStore.GetAsync<OptionalCount>("a")).ShouldNotBeNull().Value.Value.ShouldBeNull();
    }

    [Fact]
    public async Task Write_of_a_union_is_rejected_if_its_case_would_lose_a_member()
    {
        await ShouldLoseAsync(new Count(new FieldCounter { Total = 5 }), "Count.Total");
        await ShouldLoseAsync<Count?>(new Count(new FieldCounter { Total = 5 }), "Count.Total");
        await ShouldLoseAsync<object>(new Count(new FieldCounter { Total = 5 }), "Count.Total");
        await ShouldLoseAsync(new Count(new[] { new FieldCounter { Total = 5 } }), "Count[].Total");
        await ShouldLoseAsync<Count[]>([new FieldCounter { Total = 5 }], "Count[][].Total");
        await ShouldLoseAsync(new Payment(new CardCharge { Amount = 5, Brand = "test" }), "Payment");

        async Task ShouldLoseAsync<T>(T value, string path)
        {
            var rejection = await Should.ThrowAsync<ArgumentException>(async () => await Store.PutAsync("a", value));
            rejection.Message.ShouldContain($"{path} would not be read back");
            (await Store.GetAsync<JsonElement>("a")).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Every_write_of_a_union_with_a_versioned_case_is_rejected()
    {
        Article draft = new Draft("text", Version: 0);
        Func<Task>[] writes =
        [
            async () => await Store.PutAsync("a", draft),
            async () => await Store.PutAsync("a", draft, Expected.Absent),
            async () => await Store.PutAsync<object>("a", draft),
            async () => await Store.PutAsync("a", new Article(new Removed("The other case has no version."))),
            async () => await Store.PutAsync("a", new Payment(new VersionedCharge())),
            async () => await Store.ChangeAllAsync([EntryChange.Put("a", draft)]),
            async () => await Store.Txn().Then(Op.Put("a", draft)).CommitAsync(),
            async () => await Store.RunAsync(async tx => tx.Put("a", draft)),
        ];

        foreach (var write in writes)
            (await Should.ThrowAsync<InvalidOperationException>(write)).Message.ShouldContain("has a [Version] property, which has no effect in a union");

        (await Store.GetAsync<JsonElement>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Stored_union_with_a_versioned_case_can_be_read_compared_and_deleted()
    {
        Article draft = new Draft("text", Version: 0);
        await Store.ExecuteAsync(new TransactionRequest([], [Operation.Put("a", JsonSerializer.SerializeToUtf8Bytes(draft, JsonSerializerOptions.Web))], []));

        (await OtherStore.GetValueAsync<Article>("a")).Value.ShouldBe(draft.Value);
        (await Store.Txn().If(Compare.Value("a").Equal(draft)).Then(Op.Delete("a")).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Version_of_a_class_that_contains_a_union_rejects_a_stale_write()
    {
        var first = await Store.PutAsync("a", new Envelope(new Draft("start", Version: 0), Version: 0));
        await Store.PutAsync("a", first.Value with { Article = new Removed("first") });

        await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("a", first.Value with { Article = new Removed("second") }));
    }

    private union Payment(Charge, bool);

    private union Count(FieldCounter, FieldCounter[], bool);

    private union OptionalCount(int?, string);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Article(Draft, Removed);

    private sealed record Draft(string Text, [property: Version] long Version);

    private sealed record Removed(string Reason);

    private sealed record Envelope(Article Article, [property: Version] long Version);

    private sealed class FieldCounter
    {
        public int Total;
    }

    private class Charge
    {
        public int Amount { get; set; }
    }

    private sealed class CardCharge : Charge
    {
        public string Brand { get; set; } = "";
    }

    private sealed class VersionedCharge : Charge
    {
        [Version]
        public long Version { get; set; }
    }

    private sealed class Bill
    {
        public Payment Payment { get; private set; } = false;

        public Bill Pay(int amount)
        {
            Payment = new Charge { Amount = amount };
            return this;
        }
    }
}
