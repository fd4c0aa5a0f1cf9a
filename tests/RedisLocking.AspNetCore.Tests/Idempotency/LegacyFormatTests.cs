using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>
/// Tests that old and new processes replay each other's responses during an upgrade. The constants are what commit 919c41d wrote to Redis for this
/// request.
/// </summary>
[Tier.Unit]
public sealed class LegacyFormatTests
{
    private const string Path = "payments/7?b=2&a=1";
    private const string Body = """{"to": "ann", "amount": 5}""";

    private static readonly LockName Name = new("idempotency:9017c88bc8dc6427218ece1c702f817c");
    private static readonly byte[] Request = Convert.FromBase64String("AXTbcWVAZnP3v6ZH7Wkccs3PCbb7gjNF8zDf8ZBmNtdP");

    private static readonly byte[] EncryptedResponse = Convert.FromBase64String(
        "dYLjFoati0LnGQeDAZu+SQ3arLY7UWJusb1k8+urrHs0q5EkMYqCoAixRypxdGEbeTIAFDN+o9NWcyLyXM+l"
        + "AV6EkgVPhOZ9SIuEbFKS44OLnSp08XRcsEOMk4QvgbcZUaMskw3vWxapyibQouv67CTCJb2wHSnwG/ZVPGA4taWS");

    [Fact]
    public async Task Response_stored_by_a_legacy_version_is_replayed()
    {
        await using var app = await StartAsync();
        await app.Locks.ResponseStore.KeepAsync(new AnswerToKeep(Name, new FencingToken(1), Request, EncryptedResponse, TimeSpan.FromHours(1)));

        (await app.Http.PostAsync(Path, ["a"], "{}").GetStatusAsync()).ShouldBe(422);
        using var replay = await app.Http.PostAsync(Path, ["a"], Body);

        (replay.StatusCode, replay.Headers.Location!.ToString(), replay.IsReplay()).ShouldBe((HttpStatusCode.Created, "/payments/7", true));
        (await replay.Content.ReadAsStringAsync()).ShouldBe("\"paid by the second release\"");
    }

    [Fact]
    public async Task Request_running_in_a_legacy_version_blocks_a_duplicate()
    {
        await using var app = await StartAsync();
        await using var running = await app.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero);

        (await app.Http.PostAsync(Path, ["a"], Body).GetStatusAsync()).ShouldBe(409);
    }

    [Fact]
    public async Task Stored_response_has_the_name_digest_and_format_that_legacy_versions_read()
    {
        await using var app = await StartAsync();
        await app.Http.PostAsync(Path, ["a"], Body).ReadTextAsync();

        var record = (await app.Locks.ResponseStore.FindAsync(Name)).ShouldNotBeNull();
        record.IsOf(Request).ShouldBeTrue();
        using var reader = new BinaryReader(new MemoryStream(new RecordKey("endpoint 0:POST 14:/payments/{id}a").Decrypt(record.Answer!.Value.Span)));
        (reader.ReadByte(), reader.ReadUInt16(), reader.Read7BitEncodedInt()).ShouldBe(((byte)1, (ushort)200, 2));
        (reader.ReadString(), reader.Read7BitEncodedInt(), reader.ReadString()).ShouldBe(("Content-Type", 1, "text/plain"));
        reader.ReadString().ShouldStartWith(":origin ");
        reader.Read7BitEncodedInt().ShouldBe(0);
        reader.ReadBoolean().ShouldBeTrue();
        reader.ReadBytes(100).ShouldBe("paid"u8.ToArray());
    }

    private static Task<TestApp> StartAsync() =>
        IdempotentApp.StartAsync(app => app.MapPost("/payments/{id}", () => Results.Text("paid", "text/plain")).RequireIdempotency());
}
