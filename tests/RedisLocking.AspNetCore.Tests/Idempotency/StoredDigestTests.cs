using System.IO.Pipelines;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Digests are stored. If one changed, a retry that reaches a newer instance would be rejected with 422 or run again.</summary>
[Tier.Unit]
public sealed class StoredDigestTests
{
    // Each value is the SHA-256 hash of the digests that release 0.5.0 computes for the generated bodies.
    [Theory]
    [InlineData("raw", "3956f711742c56806d78c32ea07a93f886c07b5bdb810f21147aac131dca3d87")]
    [InlineData("json", "80e1fb58808fbea0dc7c824fc5202f944ae99c7b6cfed9dec947f95203ab0276")]
    [InlineData("form", "8eff9c63d73326cec05556a011e1ce3ccb95b8011331053aadbcdd83a0484f50")]
    public async Task Request_digests_match_the_previous_release(string kind, string expected)
    {
        (await HashDigestsAsync(GeneratedBodies.Create(kind), isContentFirst: false)).ShouldBe(expected);

        // If the idempotency key is in a form, the content digest is computed first.
        (await HashDigestsAsync(GeneratedBodies.Create(kind), isContentFirst: true)).ShouldBe(expected);
    }

    // The digest of a damaged body depends on how the runtime's multipart reader splits it.
    [Fact]
    public async Task Digests_of_undamaged_multipart_bodies_match_the_previous_release()
    {
        var undamagedBodies = GeneratedBodies.Create("multipart").Where((_, index) => index % 2 == 0);

        (await HashDigestsAsync(undamagedBodies, isContentFirst: false)).ShouldBe("7921a19ba897488999d56d06d46fd3a24f063a4208962321736787a9818c2a1d");
    }

    private static async Task<string> HashDigestsAsync(IEnumerable<(string ContentType, byte[] Body)> bodies, bool isContentFirst)
    {
        using var hash = new RecordKey("key").CreateDigest();
        using var combinedHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (contentType, bytes) in bodies)
        {
            var request = new DefaultHttpContext().Request;
            request.Path = "/orders";
            request.QueryString = new QueryString("?b=1&a=2");
            request.ContentType = contentType;
            request.Body = PipeReader.Create(new MemoryStream(bytes)).AsStream();
            var body = BufferedBody.Create(request, maxBytes: 2_000_000);
            await using var buffered = request.Body;

            // Both digests use the same body and hash, so neither result may depend on which is computed first.
            var contentDigest = isContentFirst ? await ContentDigest.ComputeAsync(request, hash, body, GeneratedBodies.TokenField) : null;
            var byteDigest = await ByteDigest.ComputeAsync(request, hash, body);
            contentDigest ??= await ContentDigest.ComputeAsync(request, hash, body, GeneratedBodies.TokenField);

            combinedHash.AppendData(byteDigest);
            combinedHash.AppendData(contentDigest);
        }

        return Convert.ToHexStringLower(combinedHash.GetHashAndReset());
    }
}
