using System.IO.Pipelines;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.Unit]
public sealed class LargeBodyTests
{
    private const int MaxRequestBytes = 3_000_000;

    private int _runs;

    [Theory]
    [InlineData(1024 * 1024, true, "memory")]
    [InlineData(1024 * 1024, false, "memory")]
    [InlineData(MaxRequestBytes, true, "file")]
    [InlineData(MaxRequestBytes, false, "file")]
    public async Task The_handler_reads_the_whole_body_and_only_a_large_one_is_buffered_in_a_file(int size, bool hasLength, string location)
    {
        await using var app = await StartAsync();
        var bytes = CreateBytes(size);

        (await app.Http.PostWithKeyAsync("raw", CreateContent(bytes, hasLength)).ReadTextAsync()).ShouldBe($"1 {Hash(bytes)} {location}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_body_above_MaxRequestBytes_is_rejected_with_413(bool hasLength)
    {
        await using var app = await StartAsync();

        (await app.Http.PostWithKeyAsync("raw", CreateContent(new byte[MaxRequestBytes + 1], hasLength)).GetStatusAsync()).ShouldBe(413);
        _runs.ShouldBe(0);
    }

    [Theory]
    [InlineData("key-in-header", 422)]
    [InlineData("key-in-form", 200)] // A form with other content is a new request.
    public async Task A_large_upload_is_replayed_only_if_its_file_is_unchanged(string path, int statusOfChangedFile)
    {
        await using var app = await StartAsync();
        var bytes = CreateBytes(2_000_000);

        // Each response is the run number and the hash of the file, so the second upload is a replay.
        (await UploadAsync(app, path, bytes).ReadTextAsync()).ShouldBe($"1 {Hash(bytes)}");
        (await UploadAsync(app, path, bytes).ReadTextAsync()).ShouldBe($"1 {Hash(bytes)}");

        bytes[^1]++; // Changes only the last byte of the file.
        using var changed = await UploadAsync(app, path, bytes);

        ((int)changed.StatusCode).ShouldBe(statusOfChangedFile);
        changed.IsReplay().ShouldBeFalse();
    }

    private static byte[] CreateBytes(int size)
    {
        var bytes = new byte[size];
        new Random(Seed: 82).NextBytes(bytes);
        return bytes;
    }

    private static string Hash(byte[] bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    private static async Task<string> HashAsync(Stream stream) => Convert.ToHexString(await SHA256.HashDataAsync(stream));

    private static HttpContent CreateContent(byte[] bytes, bool hasLength) =>
        hasLength ? new ByteArrayContent(bytes) : new StreamContent(PipeReader.Create(new MemoryStream(bytes)).AsStream());

    private static Task<HttpResponseMessage> UploadAsync(TestApp app, string path, byte[] bytes) =>
        app.Http.PostWithKeyAsync(
            path, new MultipartFormDataContent { { new StringContent("a"), "key" }, { new ByteArrayContent(bytes), "file", "scan.pdf" } });

    private Task<TestApp> StartAsync() => IdempotentApp.StartAsync(
        app =>
        {
            app.MapPost("/raw", ReadBodyAsync).RequireIdempotency();
            app.MapPost("/key-in-header", ReadFileAsync).DisableAntiforgery().RequireIdempotency();
            app.MapPost("/key-in-form", ReadFileAsync).DisableAntiforgery().RequireIdempotency(new IdempotentAttribute { Key = "{form:key}" });
        },
        options => options.DefaultPolicy = new IdempotencyPolicy { MaxRequestBytes = MaxRequestBytes });

    private async Task<string> ReadBodyAsync(HttpRequest request)
    {
        var run = ++_runs;
        var hash = await HashAsync(request.Body);
        var location = request.Body is FileBufferingReadStream { InMemory: false } ? "file" : "memory";
        return $"{run} {hash} {location}";
    }

    private async Task<string> ReadFileAsync(IFormFile file)
    {
        var run = ++_runs;
        var hash = await HashAsync(file.OpenReadStream());
        return $"{run} {hash}";
    }
}
