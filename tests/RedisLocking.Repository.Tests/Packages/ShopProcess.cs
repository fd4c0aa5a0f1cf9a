using System.Net;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Runs the README's program in a child process.</summary>
internal sealed class ShopProcess : IAsyncDisposable
{
    private readonly ServerProcess _process;
    private readonly HttpClient _http;

    private ShopProcess(ServerProcess process, Uri address)
    {
        _process = process;
        _http = new HttpClient { BaseAddress = address };
    }

    /// <summary>Starts the program on a free port and waits until it's listening.</summary>
    public static async Task<ShopProcess> StartAsync(string assembly, string redis)
    {
        var command = new Command("dotnet", assembly, "--urls", "http://127.0.0.1:0", "--ConnectionStrings:Redis", redis)
        {
            WorkingDirectory = Path.GetDirectoryName(assembly),
        };
        var (process, address) = await ServerProcess.StartWebAppAsync(command);
        return new ShopProcess(process, address);
    }

    /// <summary>Waits until the program registers a user. It returns 503 until it's connected. The concurrent request warms up the 409 response.</summary>
    public Task WarmUpAsync(string email) => Eventually.BecomesTrueAsync(
        async () => await Task.WhenAll(RegisterAsync(email), RegisterAsync(email)) is [HttpStatusCode.Created, _] or [_, HttpStatusCode.Created],
        "the application has registered a user",
        TimeSpan.FromMinutes(1));

    public async Task<HttpStatusCode> RegisterAsync(string email)
    {
        using var response = await _http.PostAsJsonAsync("/users", new User(email));
        return response.StatusCode;
    }

    public async Task<IEnumerable<string>> GetEmailsAsync()
    {
        var users = await _http.GetFromJsonAsync<User[]>("/users");
        return users!.Select(user => user.Email);
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _process.DisposeAsync();
    }

    private sealed record User(string Email);
}
