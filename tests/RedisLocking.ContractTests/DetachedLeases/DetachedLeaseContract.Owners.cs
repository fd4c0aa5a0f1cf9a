using System.Buffers.Text;
using RedisLocking.ContractTests.Administration;
using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

public abstract partial class DetachedLeaseContract<TFixture>
{
    [Theory]
    [MemberData(nameof(UnusualStrings.Owners), MemberType = typeof(UnusualStrings))]
    public async Task Detached_lease_keeps_an_owner_with_any_characters(string owner)
    {
        var lease = await Locks.Mutex("document:42", new LeaseOptions { Owner = owner }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var before = (await Administration.FindAsync("document:42").WithTestTimeout()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();

        var detached = OtherLocks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());
        var after = (await OtherAdministration.FindAsync("document:42").WithTestTimeout()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();

        before.Owner.ShouldBe(owner);
        detached.Owner.ShouldBe(owner);
        after.Owner.ShouldBe(owner);
        before.IsDetached.ShouldBeFalse();
        after.IsDetached.ShouldBeTrue();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Detached_lease_has_no_owner_if_none_was_specified()
    {
        var lease = await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var detached = Locks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());

        detached.Owner.ShouldBeNull();
        (await Administration.FindAsync("document:42").WithTestTimeout())!.Holders.ShouldHaveSingleItem().Owner.ShouldBeNull();
    }

    [Theory]
    [OfferedKinds]
    public async Task Diagnostic_output_never_contains_the_secret_of_a_handle(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Owner = "ada" }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(LongTtl).WithTestTimeout();
        var held = await Locks.Attach(handle).HoldAsync().WithTestTimeout();
        var seen = await Administration.FindAsync("document:42").WithTestTimeout();
        var page = await Administration.ListAsync().WithTestTimeout();
        var forced = await Administration.ForceReleaseAsync("document:42").WithTestTimeout();
        var lost = await Should.ThrowAsync<LockLostException>(() => Locks.Attach(handle).HoldAsync().WithTestTimeout());

        var secret = HandleForger.GetSecret(handle);
        string[] secretEncodings = [handle.Value, Convert.ToHexString(secret), Convert.ToBase64String(secret), Base64Url.EncodeToString(secret)];
        string[] diagnosticOutput =
        [
            handle.ToString(),
            held.LeaseId,
            lost.ToString(),
            seen!.Holders.ShouldHaveSingleItem().ToString(),
            page.Locks.ShouldHaveSingleItem().Holders.ShouldHaveSingleItem().ToString(),
            forced!.Holders.ShouldHaveSingleItem().ToString(),
        ];
        foreach (var text in diagnosticOutput)
            secretEncodings.ShouldAllBe(encoded => !text.Contains(encoded, StringComparison.OrdinalIgnoreCase));
    }
}
