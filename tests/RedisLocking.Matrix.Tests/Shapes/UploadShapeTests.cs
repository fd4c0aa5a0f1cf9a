using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.Matrix.Tests.Shapes;

[Tier.Unit]
public sealed class UploadShapeTests
{
    private const int SmallFile = 10;
    private const int LargeFile = 300_000;
    private const int FormLimit = 1000;

    private static readonly string[] Paths =
        ["minimal", "minimal-limited", "locked", "key-in-form", "synchronous", "action", "action-size-limit", "action-limited"];

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Idempotent_handler_reads_two_open_files_as_without_the_library(bool middlewareReadsForm, bool callsUseIdempotency)
    {
        await using var baseline = await ShapeApplication.StartAsync<UploadController>(usesLocking: false, app => Map(app, middlewareReadsForm));
        await using var idempotent = await ShapeApplication.StartAsync<UploadController>(usesLocking: true, app =>
        {
            if (callsUseIdempotency)
                app.UseIdempotency();
            Map(app, middlewareReadsForm);
        });

        foreach (var path in Paths)
        {
            foreach (var size in (int[])[SmallFile, LargeFile])
            {
                var expected = await baseline.PostAsync(path, CreateUpload(size));
                var exceedsLimit = size > FormLimit && path.EndsWith("limited", StringComparison.Ordinal);
                (expected == $"200 {size} {size}").ShouldBe(!exceedsLimit, $"{path}: {expected}");

                (await idempotent.PostAsync(path, CreateUpload(size))).ShouldBe(expected, $"{path}, {size} bytes");
            }
        }

        idempotent.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Idempotent_handler_can_read_the_raw_body_after_its_files_are_bound()
    {
        await using var app = await ShapeApplication.StartAsync<UploadController>(usesLocking: true, app =>
            app.MapPost("raw", [Idempotent] async (IFormFile front, HttpRequest request) =>
            {
                using var copy = new MemoryStream();
                await request.Body.CopyToAsync(copy);
                return request.Body.CanSeek && copy.Length == request.ContentLength;
            }).DisableAntiforgery());

        (await app.PostAsync("raw", CreateUpload(LargeFile))).ShouldBe("200 true");
    }

    private static void Map(WebApplication app, bool middlewareReadsForm)
    {
        app.Use(async (context, next) =>
        {
            if (middlewareReadsForm)
                await context.Request.ReadFormAsync();
            await next(context);
        });

        var group = app.MapGroup("").DisableAntiforgery().WithMetadata(new IdempotentAttribute());
        group.MapPost("minimal", ReadAsync);
        group.MapPost("minimal-limited", ReadAsync).WithFormOptions(multipartBodyLengthLimit: FormLimit);
        group.MapPost("locked", [Locked("{form:id}")] ([FromForm] string id, IFormFile front, IFormFile back) => ReadAsync(front, back));
        group.MapPost("key-in-form", ReadAsync).WithMetadata(new IdempotentAttribute { Key = "{form:id}" });
        group.MapPost("synchronous", (HttpRequest request) => ReadAsync(request.Form.Files[0], request.Form.Files[1]));
    }

    private static async Task<string> ReadAsync(IFormFile front, IFormFile back)
    {
        using var first = new StreamReader(front.OpenReadStream());
        using var second = new StreamReader(back.OpenReadStream());
        var texts = await Task.WhenAll(first.ReadToEndAsync(), second.ReadToEndAsync());
        return $"{texts[0].AsSpan().Count('f')} {texts[1].AsSpan().Count('b')}";
    }

    private static MultipartFormDataContent CreateUpload(int size) => new()
    {
        { new StringContent("7"), "id" },
        { new StringContent(new string('f', size)), "front", "front.txt" },
        { new StringContent(new string('b', size)), "back", "back.txt" },
    };

    [Idempotent]
    public sealed class UploadController : ControllerBase
    {
        [HttpPost("action")]
        public async Task<IActionResult> Upload(IFormFile front, IFormFile back) => ModelState.IsValid ? Ok(await ReadAsync(front, back)) : BadRequest();

        [HttpPost("action-size-limit"), RequestSizeLimit(3 * LargeFile)]
        public Task<IActionResult> UploadWithSizeLimit(IFormFile front, IFormFile back) => Upload(front, back);

        [HttpPost("action-limited"), RequestFormLimits(MultipartBodyLengthLimit = FormLimit)]
        public Task<IActionResult> UploadWithFormLimit(IFormFile front, IFormFile back) => Upload(front, back);
    }
}
