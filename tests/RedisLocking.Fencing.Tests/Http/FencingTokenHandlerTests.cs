using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Fencing.Tests.Http;

[Tier.Unit]
public sealed class FencingTokenHandlerTests : IDisposable
{
    private readonly LockLeaseAccessor _leases = new();
    private readonly Receiver _receiver = new();

    public void Dispose() => _receiver.Dispose();

    [Fact]
    public async Task HTTP_request_carries_the_fencing_token_of_the_current_lease()
    {
        using var http = CreateClient();
        using (_leases.Enter(new TestLease("register:ann", 41)))
            await http.GetAsync("/");

        _receiver.GetLastHeader(FencingHeaders.Token).ShouldBe("41");
        var nameHash = SHA256.HashData(Encoding.UTF8.GetBytes("register:ann"));
        _receiver.GetLastHeader(FencingHeaders.Resource).ShouldBe(Convert.ToHexString(nameHash).ToLowerInvariant());
    }

    [Fact]
    public void Synchronous_HTTP_request_carries_the_fencing_token()
    {
        using var http = CreateClient();
        using (_leases.Enter(new TestLease("register:ann", 41)))
            http.Send(new HttpRequestMessage(HttpMethod.Get, "/"));

        _receiver.GetLastHeader(FencingHeaders.Token).ShouldBe("41");
    }

    [Fact]
    public async Task HTTP_request_without_a_lease_is_sent_unchanged()
    {
        using var http = CreateClient();
        await http.GetAsync("/");

        _receiver.Requests.ShouldHaveSingleItem().Headers.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(FencingResource.Name, "register%3A%C3%A4nne%0D%0A")]
    [InlineData(FencingResource.None, null)]
    public async Task FencingResource_option_sends_the_lock_name_encoded_or_omits_it(FencingResource resource, string? expectedHeader)
    {
        using var http = CreateClient(resource);
        using (_leases.Enter(new TestLease("register:änne\r\n", 41)))
            await http.GetAsync("/");

        _receiver.GetLastHeader(FencingHeaders.Token).ShouldBe("41");
        _receiver.GetLastHeader(FencingHeaders.Resource).ShouldBe(expectedHeader);
    }

    [Fact]
    public async Task SendUnder_lease_takes_precedence_over_the_current_lease()
    {
        using var http = CreateClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, "/").SendUnder(new TestLease("account:b", 7));
        using (_leases.Enter(new TestLease("account:a", 41)))
            await http.SendAsync(request);

        _receiver.GetLastHeader(FencingHeaders.Token).ShouldBe("7");
    }

    [Fact]
    public async Task HTTP_request_under_a_lost_lease_is_not_sent()
    {
        using var http = CreateClient();
        using (_leases.Enter(new TestLease("register:ann", 41) { IsLost = true }))
            await http.GetAsync("/").ShouldThrowAsync<LockLostException>();

        _receiver.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Retried_HTTP_request_checks_the_lease_again()
    {
        var lease = new TestLease("register:ann", 41);
        using var invoker = new HttpMessageInvoker(new SendTwiceHandler { InnerHandler = CreateHandler(), BetweenTries = () => lease.IsLost = true });
        using var request = new HttpRequestMessage(HttpMethod.Get, "http://receiver/").SendUnder(lease);

        await invoker.SendAsync(request, CancellationToken.None).ShouldThrowAsync<LockLostException>();

        _receiver.Requests.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Retried_HTTP_request_has_a_single_token_header()
    {
        using var invoker = new HttpMessageInvoker(new SendTwiceHandler { InnerHandler = CreateHandler() });
        using var request = new HttpRequestMessage(HttpMethod.Get, "http://receiver/").SendUnder(new TestLease("register:ann", 41));

        await invoker.SendAsync(request, CancellationToken.None);

        _receiver.GetLastHeader(FencingHeaders.Token).ShouldBe("41");
    }

    [Fact]
    public void Handler_constructor_throws_for_an_undefined_FencingResource_value() =>
        Should.Throw<ArgumentOutOfRangeException>(() => new FencingTokenHandler((FencingResource)7));

    private HttpClient CreateClient(FencingResource resource = FencingResource.Hash) =>
        new(CreateHandler(resource)) { BaseAddress = new Uri("http://receiver") };

    private FencingTokenHandler CreateHandler(FencingResource resource = FencingResource.Hash) => new(resource) { InnerHandler = _receiver };

    private sealed class Receiver : HttpMessageHandler
    {
        public List<HttpRequestMessage> Requests { get; } = [];

        public string? GetLastHeader(string name) =>
            Requests[^1].Headers.TryGetValues(name, out var values) ? values.ShouldHaveSingleItem() : null;

        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests.Add(request);
            return new HttpResponseMessage(HttpStatusCode.OK);
        }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(Send(request, cancellationToken));
    }

    /// <summary>Sends each request twice, as a retry handler would.</summary>
    private sealed class SendTwiceHandler : DelegatingHandler
    {
        public Action BetweenTries { get; init; } = () => { };

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await base.SendAsync(request, cancellationToken);
            BetweenTries();
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
