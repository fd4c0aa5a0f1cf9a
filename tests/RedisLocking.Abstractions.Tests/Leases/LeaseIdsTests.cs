using Microsoft.Extensions.Time.Testing;
using RedisLocking.Core.Locks;

namespace RedisLocking.Abstractions.Tests.Leases;

[Tier.Unit]
public sealed class LeaseIdsTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly LeaseIds _ids = new(new FakeTimeProvider(Now));

    [Theory]
    [InlineData("", null)]
    [InlineData("r", "ada")]
    [InlineData("s17", "user/7 + job?x=%41 é~")]
    [InlineData("w", "\U0001F512")]
    public void Lease_ID_contains_the_machine_process_owner_and_time(string kind, string? owner)
    {
        var metadata = LeaseIdText.Parse(_ids.Next(kind, owner));

        metadata.ShouldBe(new LeaseIdText(Environment.MachineName, Environment.ProcessId, owner, Now));
        metadata.IsDetached.ShouldBeFalse();
    }

    [Fact]
    public void Lease_IDs_created_at_the_same_time_are_unique()
    {
        var ids = Enumerable.Range(0, 1_000).Select(_ => _ids.Next()).ToList();

        ids.ShouldBeUnique();
        ids.ShouldAllBe(id => id.Contains($"/{_ids.Random}/", StringComparison.Ordinal));
    }

    [Fact]
    public void Lease_ID_timestamp_increases_when_the_clock_goes_back()
    {
        var later = LeaseIdText.Parse(_ids.NextAt(2_000)).Since!.Value;

        LeaseIdText.Parse(_ids.NextAt(1_000)).Since.ShouldBe(later.AddMicroseconds(1));
    }

    [Theory]
    [InlineData("")]
    [InlineData("order:42")]
    [InlineData("v2/host/7/random/1")]
    [InlineData("v1/host/7/random")]
    [InlineData("v1/host/x/random/1")]
    [InlineData("v1/host/-7/random/1")]
    [InlineData("v1/host/7/a/b/random/1")]
    public void Lease_ID_in_an_unknown_format_yields_no_metadata(string id)
    {
        LeaseIdText.Parse(id).ShouldBe(default);
        LeaseIdText.Parse(id).IsDetached.ShouldBeFalse();
    }

    [Theory]
    [InlineData("")]
    [InlineData("r")]
    [InlineData("x7")]
    [InlineData("99999999999999999999999")]
    [InlineData("9223372036854775807")]
    public void Lease_ID_with_an_invalid_timestamp_yields_the_other_metadata(string sequence) =>
        LeaseIdText.Parse($"v1/host/7/ada/random/{sequence}").ShouldBe(new LeaseIdText("host", 7, "ada", null));
}
