using System.Text.Json;

namespace RedisLocking.Optimistic.Tests.Values;

public abstract partial class VersionedValueContract<TFixture>
{
    [Fact]
    public async Task Value_larger_than_1_MB_is_rejected_with_its_key_in_the_message()
    {
        // The JSON of a string includes two quotation marks.
        var largest = new string('x', StoreLimits.MaxValueBytes - 2);
        await Store.PutAsync("large", largest);
        (await Store.GetAsync<string>("large"))!.Value.Length.ShouldBe(largest.Length);

        (await Should.ThrowAsync<ArgumentException>(async () => await Store.PutAsync("large", largest + "x")))
            .Message.ShouldContain("'large' has 1,048,577 bytes");
    }

    [Fact]
    public async Task Negative_expected_version_is_rejected()
    {
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.PutAsync("a", 1, -1)))
            .Message.ShouldContain("or 0 if the entry must not exist");
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.PutAsync("a", new Account { Version = -1 }));
        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Key_must_be_1_to_1024_bytes_of_valid_Unicode()
    {
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.GetAsync<int>(""))).Message.ShouldContain("must not be empty");

        // Each character takes two bytes in UTF-8.
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.GetAsync<int>(new string('ä', 513)))).Message.ShouldContain("1026");
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.GetAsync<int>("\ud800"))).Message.ShouldContain("unpaired surrogate");
    }

    [Fact]
    public async Task Duplicate_key_in_a_batch_is_reported() =>
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.ChangeAllAsync([EntryChange.Put("a", 1), EntryChange.Put("a", 2)])))
            .Message.ShouldContain("'a' occurs 2 times");

    [Fact]
    public async Task Call_that_is_already_canceled_changes_nothing()
    {
        await Should.ThrowAsync<OperationCanceledException>(async () => await Store.PutAsync("a", 1, new CancellationToken(canceled: true)));
        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Deserialization_error_includes_the_key()
    {
        await Store.PutAsync("name", "Ann");

        (await Should.ThrowAsync<JsonException>(async () => await Store.GetAsync<int>("name")))
            .Message.ShouldStartWith("The value of 'name' cannot be read as Int32: ");
    }
}
