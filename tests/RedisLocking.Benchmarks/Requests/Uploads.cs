using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>Measures how much memory the client and the server allocate for a file upload, with and without <c>[Idempotent]</c>.</summary>
/// <remarks>To check that concurrent uploads fit in a 384 MB heap, set the environment variable <c>DOTNET_GCHeapHardLimit</c> to 0x18000000.</remarks>
internal static class Uploads
{
    public const int FileSize = 20_000_000;
    public const string PlainPath = "upload";
    public const string IdempotentPath = "upload-once";

    private const int Rounds = 2;
    private const double BytesPerMegabyte = 1_000_000;

    public static async Task<Measurement> MeasureAsync(string scenario, HttpClient http, int clients, CancellationToken cancellationToken)
    {
        var file = new byte[FileSize];
        var plain = await MeasureRoundsAsync(clients, () => UploadAsync(http, PlainPath, file, cancellationToken));
        var idempotent = await MeasureRoundsAsync(clients, () => UploadAsync(http, IdempotentPath, file, cancellationToken));
        var maxAdded = idempotent.Zip(plain, (with, without) => with - without).Max();
        return new Measurement(scenario, clients == 1 ? "20 MB upload, 1 client" : $"20 MB upload, {clients} clients", "MB allocated per upload")
            .Add("[Idempotent]", idempotent, ("added MB", maxAdded))
            .Add(RequestApp.BaselineTitle, plain);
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

    private static async Task UploadAsync(HttpClient http, string path, byte[] file, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { { "Idempotency-Key", Guid.NewGuid().ToString() } } };
        request.Content = new MultipartFormDataContent { { new StreamContent(new MemoryStream(file)), "file", "scan.pdf" } };
        using var response = await http.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
