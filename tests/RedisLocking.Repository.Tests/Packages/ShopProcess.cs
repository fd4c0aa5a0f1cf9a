using System.Net;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Runs the README's program in a child process.</summary>
internal sealed partial class ShopProcess : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-shop-");
    private readonly HttpClient _http = new();
    private readonly ServerProcess _process;

    private ShopProcess(string assembly, string redis) =>
        _process = ServerProcess.Start(_folder.FullName, "dotnet", assembly, "--urls", "http://127.0.0.1:0", "--ConnectionStrings:Redis", redis);

    /// <summary>Starts the program on a free port and waits until it's listening.</summary>
    public static async Task<ShopProcess> StartAsync(string assembly, string redis)
    {
        var shop = new ShopProcess(assembly, redis);
        try
        {
            await Eventually.BecomesTrueAsync(
                () => shop._process.HasExited || ListeningOn().IsMatch(shop._process.Log),
                "the application is listening or has exited");
            var listening = ListeningOn().Match(shop._process.Log);
            listening.Success.ShouldBeTrue(shop._process.Log);
            shop._http.BaseAddress = new Uri(listening.Groups["address"].Value);
            return shop;
        }
        catch
        {
            await shop.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the program accepts a payment. It returns 503 until it's connected. The concurrent request warms up the 409 response.</summary>
    public Task WarmUpAsync(int order) => Eventually.BecomesTrueAsync(
        async () => await Task.WhenAll(PayAsync(order), PayAsync(order)) is [HttpStatusCode.OK, _] or [_, HttpStatusCode.OK],
        "the application has accepted a payment",
        TimeSpan.FromMinutes(1));

    public async Task<HttpStatusCode> PayAsync(int order)
    {
        using var response = await _http.PostAsync($"/orders/{order}/pay", content: null);
        return response.StatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [GeneratedRegex(@"Now listening on: (?<address>http://\S+)\s", RegexOptions.ExplicitCapture)]
    private static partial Regex ListeningOn();
}
