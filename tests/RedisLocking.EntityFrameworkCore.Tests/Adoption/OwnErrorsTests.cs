using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.EntityFrameworkCore.Tests.Adoption;

/// <summary>Tests an application that locks a command, and has custom validation and error handling.</summary>
[Tier.Unit]
public sealed class OwnErrorsTests
{
    private const string Conflict = "Another request is being processed";

    [Theory]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task A_conflict_that_nobody_catches_is_409_and_an_outage_503(string environment)
    {
        await using var site = new Site { Environment = environment };
        await site.StartAsync(AddCommands, MapUsers);

        using (site.Locks.Hold("user:ada"))
            (await site.PostAsync("/users", new SignUp("Ada"))).ShouldMatch($"^409 .*{Conflict}");
        using (site.Locks.Fail())
            (await site.PostAsync("/users", new SignUp("Ada"))).ShouldStartWith("503");
        site.Log.Count("failed with 503").ShouldBe(1);
    }

    [Fact]
    public async Task Other_exceptions_still_reach_the_server()
    {
        await using var site = new Site();
        await site.StartAsync(AddCommands, MapUsers);

        await Should.ThrowAsync<FormatException>(() => site.PostAsync("/users", new SignUp("")));
    }

    [Fact]
    public async Task An_earlier_handler_of_all_exceptions_does_not_make_a_conflict_500()
    {
        await using var site = new Site();
        await site.StartAsync(
            builder => AddCommands(builder.Services.AddProblemDetails().AddExceptionHandler<Everything>()),
            app => MapUsers((WebApplication)app.UseExceptionHandler()));
        using var held = site.Locks.Hold("user:ada");

        (await site.PostAsync("/users", new SignUp("Ada"))).ShouldStartWith("409");
        (await site.PostAsync("/users", new SignUp(""))).ShouldBe("500");
    }

    [Fact]
    public async Task A_middleware_that_catches_everything_answers_in_its_own_format()
    {
        await using var site = new Site();
        await site.StartAsync(AddCommands, app => MapUsers((WebApplication)app.Use(AnswerErrorsAsync)));
        using var held = site.Locks.Hold("user:ada");

        (await site.PostAsync("/users", new SignUp("Ada"))).ShouldBe($"409 error: {Conflict}");
        (await site.PostAsync("/users", new SignUp(""))).ShouldBe("422 error: A name is required.");
        (await site.PostAsync("/users", new SignUp("{\t" + new string('a', 2000)))).ShouldBe("200 locked");
    }

    [Fact]
    public async Task A_middleware_that_lets_our_exceptions_pass_needs_no_other_change()
    {
        await using var site = new Site();
        await site.StartAsync(AddCommands, app => MapUsers((WebApplication)app.Use(async (context, next) =>
        {
            try
            {
                await next(context);
            }
            catch (Exception exception) when (exception.ToLockProblem(context) is null)
            {
                context.Response.StatusCode = StatusCodes.Status422UnprocessableEntity;
            }
        })));
        using var held = site.Locks.Hold("user:ada");

        (await site.PostAsync("/users", new SignUp("Ada"))).ShouldStartWith("409");
        (await site.PostAsync("/users", new SignUp(""))).ShouldBe("422");
    }

    [Fact]
    public async Task A_command_that_succeeds_without_its_value_is_reported_once()
    {
        await using var site = new Site();
        await site.StartAsync(AddCommands, MapUsers);

        (await site.PostAsync("/users", new SignUp(null))).ShouldBe("200 not locked");
        (await site.PostAsync("/users", new SignUp(null))).ShouldBe("200 not locked");

        site.Log.Count("SignUp had no value for {Name|lower}").ShouldBe(1);
    }

    [Fact]
    public void Only_the_outcomes_of_a_lock_are_problems()
    {
        var request = new DefaultHttpContext();

        new LockLostException("a", "Lost.").ToLockProblem(request)!.Status.ShouldBe(503);
        new LockTemplateValueException(LockTemplate.Parse("{Id}").Placeholders[0], "is odd").ToLockProblem(request)!.Title.ShouldBe("Bad Request");
        new InvalidOperationException().ToLockProblem(request).ShouldBeNull();
    }

    private static void AddCommands(IHostApplicationBuilder builder) => AddCommands(builder.Services);

    private static void AddCommands(IServiceCollection services) =>
        services.AddTransient<IRequestHandler<SignUp, string>, SignUpHandler>().AddTransient<ISender>(scope => new Mediator(scope));

    private static void MapUsers(WebApplication app) => app.MapPost("/users", (SignUp user, ISender sender) => sender.Send(user));

    private static async Task AnswerErrorsAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception exception)
        {
            var problem = exception.ToLockProblem(context);
            context.Response.StatusCode = problem?.Status ?? StatusCodes.Status422UnprocessableEntity;
            await context.Response.WriteAsync($"error: {problem?.Title ?? exception.Message}");
        }
    }

    [Locked("user:{Name|lower}")]
    private sealed record SignUp(string? Name) : IRequest<string>;

    private sealed class SignUpHandler(ILockLeaseAccessor locks) : IRequestHandler<SignUp, string>
    {
        public Task<string> Handle(SignUp request, CancellationToken cancellationToken) =>
            request.Name is "" ? throw new FormatException("A name is required.") : Task.FromResult(locks.Lease is null ? "not locked" : "locked");
    }

    private sealed class Everything : IExceptionHandler
    {
        public ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken) => new(true);
    }
}
