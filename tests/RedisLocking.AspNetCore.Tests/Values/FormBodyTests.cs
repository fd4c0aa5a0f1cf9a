using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies that a handler can read the whole form in any way after the lock name was read from it.</summary>
[Tier.Unit]
public sealed class FormBodyTests
{
    // AddRedisLocks requires WhenValueIsMissing if a handler reads the value without model binding.
    private static readonly LockedAttribute AlbumLock = new("album:{form:album}") { WhenValueIsMissing = WhenValueIsMissing.Reject };

    private const int FileLength = 300_000;

    [Fact]
    public async Task Handler_can_stream_the_whole_upload_after_the_lock_reads_the_form()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", StreamAsync).RequireLock(AlbumLock), onKestrel: true);

        using var response = await app.Http.PostAsync("", CreateUpload());

        (await response.Content.ReadAsStringAsync()).ShouldBe($"album 6, one {FileLength}, two {FileLength}");
        app.Locks.Acquired.ShouldBe(["album:summer"]);
    }

    [Fact]
    public async Task Handler_can_read_two_uploaded_files_concurrently()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", async (IFormFileCollection files) =>
            {
                using StreamReader first = new(files["one"]!.OpenReadStream()), second = new(files["two"]!.OpenReadStream());

                // Alternate between the files for their first three characters, and then count the remaining characters.
                var result = new StringBuilder();
                for (var index = 0; index < 3; index++)
                {
                    result.Append((char)first.Read());
                    result.Append((char)second.Read());
                }

                var restOfFirst = await first.ReadToEndAsync();
                var restOfSecond = await second.ReadToEndAsync();
                return result.Append(restOfFirst.Length + restOfSecond.Length).ToString();
            }).DisableAntiforgery().RequireLock(AlbumLock),
            onKestrel: true);

        using var response = await app.Http.PostAsync("", CreateUpload());

        var remainingLength = 2 * (FileLength - 3);
        (await response.Content.ReadAsStringAsync()).ShouldBe($"121212{remainingLength}");
    }

    [Fact]
    public async Task Handler_can_read_a_URL_encoded_form_from_the_body()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", async (HttpRequest request) =>
        {
            using var body = new StreamReader(request.Body);
            return await body.ReadToEndAsync();
        }).RequireLock(AlbumLock));

        using var response = await app.Http.PostAsync("", new FormUrlEncodedContent([new("album", "summer")]));

        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        (await response.Content.ReadAsStringAsync()).ShouldBe("album=summer");
    }

    private static async Task<string> StreamAsync(HttpRequest request)
    {
        var boundary = HeaderUtilities.RemoveQuotes(MediaTypeHeaderValue.Parse(request.ContentType).Boundary).Value!;
        var reader = new MultipartReader(boundary, request.Body);
        var parts = new List<string>();
        while (await reader.ReadNextSectionAsync() is { } section)
        {
            var name = ContentDispositionHeaderValue.Parse(section.ContentDisposition).Name;
            parts.Add($"{HeaderUtilities.RemoveQuotes(name)} {(await section.ReadAsStringAsync()).Length}");
        }

        return string.Join(", ", parts);
    }

    private static MultipartFormDataContent CreateUpload() => new()
    {
        { new StringContent("summer"), "album" },
        { new StringContent(new string('1', FileLength)), "one", "one.txt" },
        { new StringContent(new string('2', FileLength)), "two", "two.txt" },
    };
}
