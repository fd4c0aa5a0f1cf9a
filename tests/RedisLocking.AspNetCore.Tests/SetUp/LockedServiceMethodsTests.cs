using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.SetUp;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.SetUp;

[Tier.Unit]
public sealed class LockedServiceMethodsTests
{
    [Fact]
    public async Task An_action_of_a_registered_controller_without_a_base_class_is_not_reported_as_a_service_method()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapControllers(),
            services: services =>
            {
                services.AddSingleton(new LockedServiceMethods(services));
                OneController.Add<InvoicesController>(services).AddControllersAsServices();
            });

        (await app.Http.PostAsync("invoices", content: null).ReadTextAsync()).ShouldBe("invoices");

        app.Logs.FromLibrary(LogLevel.Error).ShouldBeEmpty();
    }

    [ApiController]
    public sealed class InvoicesController(ILockLeaseAccessor accessor)
    {
        [HttpPost("invoices"), Locked("invoices")]
        public string Create() => $"{accessor.Lease?.Name}";
    }
}
