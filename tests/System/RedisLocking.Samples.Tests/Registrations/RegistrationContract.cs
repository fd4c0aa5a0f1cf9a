using System.Net;
using System.Text;
using UserRegistration;

namespace RedisLocking.Samples.Tests.Registrations;

/// <summary>Tests the registration API's responses for each combination of lock provider and user store.</summary>
public abstract class RegistrationContract : IAsyncDisposable
{
    private readonly Lazy<RegistrationApi> _api;

    protected RegistrationContract() => _api = new Lazy<RegistrationApi>(Start);

    protected RegistrationApi Api => _api.Value;

    public static TheoryData<string> UnusualNames => new()
    {
        "🙂", "👩‍👩‍👧‍👦", "a:b", "a%3Ab", "*?[x]", "\u202Ereversed", "ß", "名前",
        new string('x', 200), new string(':', 200), string.Concat(Enumerable.Repeat("🙂", 200)),
    };

    public static TheoryData<string?> BadNames => new()
    {
        (string?)null, "", " \t\r\n", "}{", "{user}", "\u0000\u0001\u001B[31m", "line\nbreak",
        new string('x', 201), string.Concat(Enumerable.Repeat("🙂", 201)),
    };

    [Fact]
    public async Task A_new_name_is_registered_with_an_id_a_session_and_the_welcome_points()
    {
        using var response = await Api.RegisterAsync(" Ada ");

        response.StatusCode.ShouldBe(HttpStatusCode.Created);
        var registration = (await response.Content.ReadFromJsonAsync<RegistrationResponse>())!;
        registration.UserName.ShouldBe("Ada");
        registration.Points.ShouldBe(100);

        // The ID is a version 7 UUID.
        registration.Id.Version.ShouldBe(7);
        registration.SessionId.Length.ShouldBe(32);
        (await Api.FindUsersAsync("ada")).ShouldHaveSingleItem().Id.ShouldBe(registration.Id);
        (await Api.GetPointsAsync(registration.Id)).ShouldBe(100);
        (await Api.Http.GetAsync(response.Headers.Location)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Registration_retried_with_the_same_key_gets_the_first_response()
    {
        using var first = await SendAsync("Ada");
        using var retry = await SendAsync("Ada");

        // The same key with another body is rejected.
        using var other = await SendAsync("Grace");

        first.StatusCode.ShouldBe(HttpStatusCode.Created);
        retry.StatusCode.ShouldBe(HttpStatusCode.Created);
        (await retry.Content.ReadAsStringAsync()).ShouldBe(await first.Content.ReadAsStringAsync());
        other.StatusCode.ShouldBe(HttpStatusCode.UnprocessableEntity);
        (await Api.FindUsersAsync("ada")).ShouldHaveSingleItem();

        Task<HttpResponseMessage> SendAsync(string userName) => Api.Http.SendAsync(
            new HttpRequestMessage(HttpMethod.Post, "users") { Headers = { { "Idempotency-Key", "a" } }, Content = JsonContent.Create(new { userName }) });
    }

    [Theory]
    [InlineData("José")]
    [InlineData("  JOSÉ\t")]
    [InlineData("jose\u0301")]
    public async Task Another_spelling_of_a_registered_name_is_the_same_user(string spelling)
    {
        using var first = await Api.RegisterAsync("josé");
        using var second = await Api.RegisterAsync(spelling);

        second.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await second.ValidateProblemAndReadTypeAsync()).ShouldBe(Problems.AlreadyRegisteredType);
        (await Api.FindUsersAsync(spelling)).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Concurrent_registration_of_a_name_gets_409_with_Retry_After()
    {
        await using (await Api.Locks.Mutex(LockName.Format($"register:{"grace"}")).AcquireAsync(TimeSpan.Zero))
        {
            using var rejected = await Api.RegisterAsync("Grace");
            rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
            rejected.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(1));
            (await rejected.ValidateProblemAndReadTypeAsync()).ShouldBe(Problems.InProgressType);
        }

        using var accepted = await Api.RegisterAsync("Grace");
        accepted.StatusCode.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [MemberData(nameof(UnusualNames))]
    public async Task User_name_can_contain_any_printable_character_except_braces(string name)
    {
        using var response = await Api.RegisterAsync(name);

        response.StatusCode.ShouldBe(HttpStatusCode.Created);
        (await Api.FindUsersAsync(name)).ShouldHaveSingleItem().UserName.ShouldBe(name);

        // The registration has released its lock.
        await using var lease = await Api.Locks.Mutex(LockName.Format($"register:{name.ToLowerInvariant()}")).TryAcquireAsync();
        lease.ShouldNotBeNull();
    }

    [Fact]
    public async Task Names_that_look_alike_when_escaped_are_different_users()
    {
        (await Api.RegisterAsync("a:b")).StatusCode.ShouldBe(HttpStatusCode.Created);
        (await Api.RegisterAsync("a%3Ab")).StatusCode.ShouldBe(HttpStatusCode.Created);

        // This name differs from the previous one only in case, so it's the same user.
        (await Api.RegisterAsync("a%3ab")).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Theory]
    [MemberData(nameof(BadNames))]
    public async Task Invalid_user_name_returns_400_with_the_rules(string? name)
    {
        using var response = await Api.RegisterAsync(name);

        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await response.ValidateProblemAndReadTypeAsync()).ShouldBe(Problems.InvalidUserNameType);
        (await response.Content.ReadAsStringAsync()).ShouldContain("1 to 200 characters");
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{")]
    [InlineData("{\"userName\": 5}")]
    [InlineData("{\"userName\": \"half a pair: \\ud800\"}")]
    public async Task Invalid_registration_body_returns_400(string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await Api.Http.PostAsync("users", content);

        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        await response.ValidateProblemAndReadTypeAsync();
    }

    [Fact]
    public async Task User_lookup_requires_a_name_and_returns_nothing_for_an_unknown_user()
    {
        (await Api.FindUsersAsync("unknown")).ShouldBeEmpty();

        using var nameless = await Api.Http.GetAsync("users");
        nameless.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await nameless.ValidateProblemAndReadTypeAsync()).ShouldBe(Problems.InvalidUserNameType);
        (await Api.GetPointsAsync(Guid.NewGuid())).ShouldBe(0);
    }

    [Fact]
    public async Task Exactly_one_of_many_identical_concurrent_requests_registers_the_user()
    {
        var responses = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Api.RegisterAsync("crowd")));

        responses.Count(response => response.StatusCode == HttpStatusCode.Created).ShouldBe(1);
        responses.Count(response => response.StatusCode == HttpStatusCode.Conflict).ShouldBe(199);
        var row = (await Api.FindUsersAsync("crowd")).ShouldHaveSingleItem();
        (await Api.GetPointsAsync(row.Id)).ShouldBe(100);
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_api.IsValueCreated)
            await _api.Value.DisposeAsync();
    }

    protected abstract RegistrationApi Start();
}
