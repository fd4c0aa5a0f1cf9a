using System.Text;
using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Values;

/// <summary>Tests reads and conditional writes of individual values.</summary>
public abstract partial class VersionedValueContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Missing_key_reads_as_null() => (await Store.GetAsync<int>("nothing")).ShouldBeNull();

    [Fact]
    public async Task Written_value_is_read_with_its_version_and_revisions()
    {
        var written = await Store.PutAsync("a", "x");
        var read = await OtherStore.GetAsync<string>("a");

        read.ShouldBe(written);
        read!.Value.ShouldBe("x");
        read.CreateRevision.ShouldBePositive();
        read.ModifyRevision.ShouldBe(read.CreateRevision);
        read.Version.ShouldBe(read.CreateRevision);
    }

    [Fact]
    public async Task Each_change_increments_the_version_and_consumes_a_revision()
    {
        var first = await Store.PutAsync("a", 1);
        await Store.PutAsync("b", 1);
        var second = await Store.PutAsync("a", 2);

        second.Version.ShouldBe(first.Version + 1);
        second.CreateRevision.ShouldBe(first.CreateRevision);
        second.ModifyRevision.ShouldBeGreaterThan(first.ModifyRevision + 1);
    }

    [Fact]
    public async Task Stale_version_causes_a_conflict_that_includes_the_current_entry()
    {
        var stale = await Store.PutAsync("a", "old");
        var current = await OtherStore.PutAsync("a", "new");

        var conflict = await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("a", "mine", stale.Version));

        conflict.Key.ShouldBe("a");
        conflict.Current!.Version.ShouldBe(current.Version);
        Encoding.UTF8.GetString(conflict.Current.Value.Span).ShouldBe("\"new\"");
        conflict.Message.ShouldContain($"Expected version {stale.Version} for ");
        conflict.Message.ShouldContain($"but found version {current.Version}");
        (await Store.GetAsync<string>("a"))!.Value.ShouldBe("new");
    }

    [Fact]
    public async Task Expected_Absent_and_Expected_Present_are_enforced()
    {
        (await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("a", 1, Expected.Present))).Current.ShouldBeNull();
        await Store.PutAsync("a", 1, Expected.Absent);
        (await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("a", 2, Expected.Absent))).Current.ShouldNotBeNull();
        await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("a", 2, 0));
        (await Store.PutAsync("a", 3, Expected.Present)).Value.ShouldBe(3);
    }

    [Fact]
    public async Task Delete_returns_whether_the_entry_existed()
    {
        var entry = await Store.PutAsync("a", 1);

        (await Should.ThrowAsync<VersionConflictException>(async () => await Store.DeleteAsync("a", entry.Version + 1)))
            .Current!.Version.ShouldBe(entry.Version);
        (await Store.DeleteAsync("a", entry.Version)).ShouldBeTrue();
        (await Store.DeleteAsync("a")).ShouldBeFalse();
        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    // If versions restarted at 1, a version of the recreated entry could be mistaken for the same version of the deleted entry.
    [Fact]
    public async Task Recreated_key_never_reuses_a_previous_version()
    {
        var versions = new List<long>();
        for (var generation = 0; generation < 5; generation++)
        {
            for (var change = 0; change < 3; change++)
                versions.Add((await Store.PutAsync("a", change)).Version);
            await Store.DeleteAsync("a");
        }

        versions.ShouldBe(versions.Distinct().Order());
        foreach (var version in versions)
            await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("a", 9, version));
    }

    [Fact]
    public async Task Multiple_entries_are_read_in_one_call()
    {
        await Store.PutAsync("a", 1);
        await Store.PutAsync("c", 3);

        var read = await Store.GetAllAsync<int>(["a", "b", "c"]);

        read.Select(entry => entry?.Value).ShouldBe([1, null, 3]);
    }

    [Fact]
    public async Task Batch_is_atomic_and_reports_the_stale_entries()
    {
        var a = await Store.PutAsync("a", 1);
        var b = await Store.PutAsync("b", 1);
        await OtherStore.PutAsync("b", 2);

        var conflict = await Should.ThrowAsync<VersionConflictException>(async () => await Store.ChangeAllAsync(
            [
                EntryChange.Put("a", 10, a.Version),
                EntryChange.Put("b", 10, b.Version),
                EntryChange.Put("c", 10, Expected.Absent),
                EntryChange.Delete("d", Expected.Present),
            ]));

        conflict.Conflicts.Select(item => item.Key).ShouldBe(["b", "d"]);
        (await Store.GetAllAsync<int>(["a", "b", "c"])).Select(entry => entry?.Value).ShouldBe([1, 2, null]);

        var versions = await Store.ChangeAllAsync([EntryChange.Put("a", 10, a.Version), EntryChange.Delete("b", Expected.Any)]);
        versions.ShouldBe([a.Version + 1, 0]);
    }

    [Fact]
    public async Task Any_JSON_value_can_be_stored()
    {
        await Store.PutAsync<List<int>>("list", [1, 2]);
        await Store.PutAsync<string?>("null", null);
        await Store.PutAsync("text", "ä€𝄞\u0000\n");

        (await Store.GetAsync<List<int>>("list"))!.Value.ShouldBe([1, 2]);
        (await Store.GetAsync<string?>("null"))!.Value.ShouldBeNull();
        (await Store.GetAsync<string>("text"))!.Value.ShouldBe("ä€𝄞\u0000\n");
    }

    [Theory]
    [InlineData("a{b")]
    [InlineData("a}b")]
    [InlineData("a{}b")]
    [InlineData("a%7Bb")]
    [InlineData("{a}")]
    [InlineData("{a}:b")]
    [InlineData("x{a}:b")]
    [InlineData("line\r\nbreak *\0")]
    public async Task Special_characters_do_not_cause_key_collisions(string key)
    {
        string[] others = ["a", "a%7Bb", "a%257Bb", "b", "{a}:b:{a}", "a}:b"];
        await Store.PutAsync(key, "mine");
        foreach (var other in others.Where(other => other != key))
            await Store.PutAsync(other, "theirs");

        (await Store.GetAsync<string>(key))!.Value.ShouldBe("mine");
    }

    [Fact]
    public async Task Read_can_require_an_expected_version()
    {
        var first = await Store.PutAsync("a", 1);
        (await Store.GetAsync<int>("a", first.Version))!.Value.ShouldBe(1);
        (await Store.GetAsync<int>("b", Expected.Absent)).ShouldBeNull();
        await OtherStore.PutAsync("a", 2);

        (await Should.ThrowAsync<VersionConflictException>(async () => await Store.GetAsync<int>("a", first.Version)))
            .Current!.Version.ShouldBe(first.Version + 1);
    }

    [Fact]
    public async Task GetValueAsync_returns_the_value_without_its_version()
    {
        await Store.PutAsync("a", 1);

        (await Store.GetValueAsync<int>("a")).ShouldBe(1);
        (await Store.GetValueAsync<int>("b")).ShouldBe(0);
        (await Store.GetValueAsync<string>("b")).ShouldBeNull();
    }
}
