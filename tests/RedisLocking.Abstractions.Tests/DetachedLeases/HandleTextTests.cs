using System.Buffers.Text;
using System.Security.Cryptography;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Abstractions.Tests.DetachedLeases;

[Tier.Unit]
public sealed class HandleTextTests
{
    private const int ChecksumBytes = 4;
    private const int MaxOwnerLength = 128;

    // Use a fixed secret. One test reads its first byte as the lock type, and a random byte could be a valid type.
    private static readonly DetachedGrant Grant = new(
        new LockName("document:42"), Kind: "", Owner: "ada", TimeSpan.FromMinutes(2), new FencingToken(1_767_225_600_000_000), "0123456789abcdef"u8.ToArray());

    [Theory]
    [InlineData("", null)]
    [InlineData("r", "ada")]
    [InlineData("w", "user/7 é % ~")]
    [InlineData("s1000000", "\U0001F512")]
    public void Handle_round_trips_a_detached_grant(string kind, string? owner)
    {
        var grant = Grant with { Kind = kind, Owner = owner, Ttl = TimeSpan.FromTicks(12_345_678) };

        var parsed = LeaseHandleFormat.Read(LeaseHandleFormat.Write([grant])).ShouldHaveSingleItem();

        // Record equality compares the secret by reference, so compare its bytes separately.
        (parsed with { Secret = grant.Secret }).ShouldBe(grant);
        parsed.Secret.ToArray().ShouldBe(grant.Secret.ToArray());
        parsed.LeaseId.ShouldBe(grant.LeaseId);
    }

    [Fact]
    public void Handle_preserves_the_MinHold_of_each_lock()
    {
        var handle = LeaseHandleFormat.Write([Grant, Grant with { MinHold = TimeSpan.FromMinutes(5) }]);

        LeaseHandleFormat.Read(handle).Select(grant => grant.MinHold).ShouldBe([null, TimeSpan.FromMinutes(5)]);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    public void Handle_with_an_invalid_MinHold_is_rejected(long ticks) =>
        AssertRejected(LeaseHandleFormat.Write([Grant with { MinHold = TimeSpan.FromTicks(ticks) }]).Value);

    [Fact]
    public void Handle_without_MinHold_matches_the_released_format()
    {
        LeaseHandleFormat.Write([Grant]).Value.ShouldBe("AQAwMTIzNDU2Nzg5YWJjZGVmgJiavASAgIGxhOmRAwtkb2N1bWVudDo0MgNhZGFfQQaw");
        Grant.LeaseId.ShouldBe("v1/~detached/0/ada/a5da3fe3e954e9c03f68bb95a778be06/1767225600000000");
    }

    [Fact]
    public void LeaseId_depends_on_MinHold()
    {
        DetachedGrant[] grants = [Grant, Grant with { MinHold = TimeSpan.FromMinutes(1) }, Grant with { MinHold = TimeSpan.FromMinutes(2) }];

        grants.Select(grant => grant.LeaseId).ShouldBeUnique();
    }

    [Fact]
    public void Handle_with_the_maximum_number_of_locks_preserves_their_order()
    {
        var maxLengthOwner = new string('é', MaxOwnerLength);
        var grants = Enumerable.Range(0, ILockProvider.MaxLocks)
            .Select(number => Grant with { Name = new LockName($"{number:D4}".PadRight(LockName.MaxBytes, 'x')), Owner = maxLengthOwner });

        var handle = LeaseHandleFormat.Write([.. grants]);

        handle.Value.Length.ShouldBeLessThan(LeaseHandle.MaxLength);
        LeaseHandleFormat.Read(handle).Select(grant => grant.LeaseId).ShouldBe(grants.Select(grant => grant.LeaseId));
    }

    [Fact]
    public void Truncated_handle_is_rejected()
    {
        var text = LeaseHandleFormat.Write([Grant]).Value;

        for (var length = 1; length < text.Length; length++)
            AssertRejected(text[..length]);
    }

    [Fact]
    public void Handle_with_any_altered_character_is_rejected()
    {
        var text = LeaseHandleFormat.Write([Grant]).Value;

        // Skip the last character, which can contain unused bits.
        for (var index = 0; index < text.Length - 1; index++)
        {
            var replacement = text[index] == 'A' ? 'B' : 'A';
            AssertRejected(text[..index] + replacement + text[(index + 1)..]);
        }
    }

    [Theory]
    [InlineData(0, 3)] // Unsupported format version.
    [InlineData(1, 200)] // The lock type is longer than the handle.
    [InlineData(1, 1)] // Invalid lock type.
    public void Malformed_handle_with_a_valid_checksum_is_rejected(int index, byte value)
    {
        var bytes = Base64Url.DecodeFromChars(LeaseHandleFormat.Write([Grant]).Value)[..^ChecksumBytes];
        bytes[index] = value;

        AssertRejected(EncodeWithChecksum(bytes));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("s")]
    [InlineData("s0")]
    [InlineData("s1000001")]
    [InlineData("s+1")]
    [InlineData("s 1")]
    [InlineData("rw")]
    public void Handle_with_an_unknown_lock_type_is_rejected(string kind) => AssertRejected(LeaseHandleFormat.Write([Grant with { Kind = kind }]).Value);

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    public void Handle_with_an_invalid_TTL_is_rejected(long ticks) =>
        AssertRejected(LeaseHandleFormat.Write([Grant with { Ttl = TimeSpan.FromTicks(ticks) }]).Value);

    [Fact]
    public void Handle_with_an_invalid_owner_is_rejected() =>
        AssertRejected(LeaseHandleFormat.Write([Grant with { Owner = new string('a', MaxOwnerLength + 1) }]).Value);

    [Fact]
    public void Handle_without_locks_is_rejected() => AssertRejected(LeaseHandleFormat.Write([]).Value);

    [Fact]
    public void Handle_with_too_many_locks_is_rejected() =>
        AssertRejected(LeaseHandleFormat.Write([.. Enumerable.Repeat(Grant, ILockProvider.MaxLocks + 1)]).Value);

    [Fact]
    public void LeaseId_changes_when_any_field_of_the_grant_changes()
    {
        var alteredSecret = Grant.Secret.ToArray();
        alteredSecret[^1] ^= 1;

        DetachedGrant[] altered =
        [
            Grant with { Name = "document:43" }, Grant with { Kind = "r" }, Grant with { Owner = null }, Grant with { Owner = "eve" },
            Grant with { Ttl = TimeSpan.FromHours(1) }, Grant with { Token = new FencingToken(7) }, Grant with { Secret = alteredSecret },
        ];

        altered.Append(Grant).Select(grant => grant.LeaseId).ShouldBeUnique();
    }

    [Fact]
    public void LeaseId_of_a_detached_lease_exposes_its_metadata_but_not_its_secret()
    {
        var metadata = LeaseIdText.Parse((Grant with { Kind = "s5" }).LeaseId);

        metadata.IsDetached.ShouldBeTrue();
        metadata.Machine.ShouldBeNull();
        metadata.ProcessId.ShouldBeNull();
        metadata.Owner.ShouldBe("ada");
        metadata.Since.ShouldBe(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        Grant.LeaseId.ShouldNotContain(Convert.ToHexStringLower(Grant.Secret.Span));
    }

    private static void AssertRejected(string text)
    {
        var exception = Should.Throw<ArgumentException>(() => LeaseHandleFormat.Read(new LeaseHandle(text)));
        exception.ParamName.ShouldBe("handle");
        exception.Message.ShouldContain("truncated or altered");
    }

    private static string EncodeWithChecksum(byte[] payload) => Base64Url.EncodeToString([.. payload, .. SHA256.HashData(payload).AsSpan(0, ChecksumBytes)]);
}
