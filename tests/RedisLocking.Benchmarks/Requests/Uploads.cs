using System.Text;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>Measures how much memory the client and the server allocate for a file or a large JSON body, with and without <c>[Idempotent]</c>.</summary>
/// <remarks>To check that concurrent uploads fit in a 384 MB heap, set the environment variable <c>DOTNET_GCHeapHardLimit</c> to 0x18000000.</remarks>
internal static class Uploads
{
    public const int FileSize = 20_000_000;
    public const string FilePath = "upload";
    public const string JsonPath = "import";
    public const string IdempotentPrefix = "idempotent";

    private const int JsonSize = 19_000_000;
    private const int Rounds = 2;
    private const double BytesPerMegabyte = 1_000_000;

    public static async IAsyncEnumerable<Measurement> MeasureAsync(string scenario, HttpClient http, BenchmarkRun run)
    {
        var file = new byte[FileSize];
        var json = CreateJson();
        (string Title, int Clients, string Path, Func<HttpContent> CreateContent)[] cases =
        [
            ("20 MB upload, 1 client", 1, FilePath, CreateFileContent),
            ("20 MB upload, 16 clients", 16, FilePath, CreateFileContent),
            ("19 MB of JSON, 1 client", 1, JsonPath, CreateJsonContent),
        ];
        foreach (var (title, clients, path, createContent) in cases.Where(upload => run.Options.IncludesCase(upload.Title)))
        {
            var plain = await MeasureRoundsAsync(clients, () => UploadAsync(http, path, createContent(), run.Stop));
            var idempotent = await MeasureRoundsAsync(clients, () => UploadAsync(http, $"{IdempotentPrefix}/{path}", createContent(), run.Stop));
            var maxAdded = idempotent.Zip(plain, (with, without) => with - without).Max();
            yield return new Measurement(scenario, title, "MB allocated per upload")
                .Add("[Idempotent]", idempotent, ("added MB", maxAdded))
                .Add(RequestApp.BaselineTitle, plain);
        }

        HttpContent CreateFileContent() => new MultipartFormDataContent { { new StreamContent(new MemoryStream(file)), "file", "scan.pdf" } };

        HttpContent CreateJsonContent() => new ByteArrayContent(json) { Headers = { ContentType = new("application/json") } };
    }

    // The members of each object are sorted for the digest, so many small objects cost more than one long string.
    private static byte[] CreateJson()
    {
        const string line = """{"sku":"A-1042","quantity":3,"price":19.90,"tags":["gift"]}""";
        return Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Repeat(line, JsonSize / (line.Length + 1)))}]");
    }

    private static async Task<List<double>> MeasureRoundsAsync(int clients, Func<Task> upload)
    {
        // The first upload fills the buffer pools.
        await upload();

        var megabytes = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => upload()));
            var allocated = GC.GetTotalAllocatedBytes(precise: true) - before;
            megabytes.Add(allocated / BytesPerMegabyte / clients);
        }

        return megabytes;
    }

    private static async Task UploadAsync(HttpClient http, string path, HttpContent content, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { { "Idempotency-Key", Guid.NewGuid().ToString() } } };
        request.Content = content;
        using var response = await http.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
