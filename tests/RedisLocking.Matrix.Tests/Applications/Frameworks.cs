using System.Reflection;
using System.Text.Json;
using System.Xml.Linq;
using FastEndpoints;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Matrix.Tests.Cells;
using RedisLocking.Matrix.Tests.Handlers;

namespace RedisLocking.Matrix.Tests.Applications;

/// <summary>Registers the framework of an application and its model binding settings.</summary>
internal static class Frameworks
{
    public static void Add(IServiceCollection services, Plan plan, Assembly handlers)
    {
        var application = plan.Application;
        services.AddRouting().AddRequestDecompression();
        if (application.HasOpenApi)
            services.AddOpenApi();
        if (application.Filtering is Filtering.AsyncValidator)
            services.AddValidation();
        if (application.HasPages || application.UsesMvcRouter || application.Hosting is Hosting.Blazor)
            AddDataProtection(services);

        if (application.IsMvc)
            AddMvc(services, plan, handlers);
        else if (application.Hosting is Hosting.Blazor)
            services.AddRazorComponents();
        else if (application.Hosting is Hosting.FastEndpoints)
            AddFastEndpoints(services, handlers);
        else
            services.ConfigureHttpJsonOptions(options => Configure(options.SerializerOptions, application.JsonSettings));
    }

    public static void Configure(JsonSerializerOptions options, Binding binding)
    {
        if (binding is Binding.SnakeCase or Binding.AllJsonSettings)
            options.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
        if (binding is Binding.LoweringConverter or Binding.AllJsonSettings)
            options.Converters.Add(new LoweringConverter());
        if (binding is Binding.LenientJson or Binding.AllJsonSettings)
        {
            options.AllowTrailingCommas = true;
            options.ReadCommentHandling = JsonCommentHandling.Skip;
        }
    }

    private static void AddFastEndpoints(IServiceCollection services, Assembly handlers) => services.AddFastEndpoints(options =>
    {
        options.DisableAutoDiscovery = true;
        options.Assemblies = [handlers];
    });

    private static void AddMvc(IServiceCollection services, Plan plan, Assembly handlers)
    {
        var application = plan.Application;
        services.AddSingleton(new ApplicationPartManager { ApplicationParts = { new AssemblyPart(handlers), new CompiledRazorAssemblyPart(handlers) } });
        var mvc = application.HasPages ? services.AddRazorPages() : services.AddControllers();
        mvc.AddMvcOptions(options => options.EnableEndpointRouting = !application.UsesMvcRouter);
        mvc.AddMvcOptions(options => options.Filters.Add(new TenantFilter()));
        mvc.AddJsonOptions(options => Configure(options.JsonSerializerOptions, application.JsonSettings));
        if (application.Binding is Binding.Newtonsoft)
            mvc.AddNewtonsoftJson();
        if (application is { HasPages: true, Routing: Routing.TwoRoutesOfOneBuilder })
        {
            foreach (var endpoint in plan.Endpoints)
                mvc.AddRazorPagesOptions(options => options.Conventions.AddPageRoute($"/{endpoint.Name}/Run", endpoint.GetRoutePattern("again")));
        }
    }

    // Keep the keys in memory. By default, startup writes a key to the user profile.
    private static void AddDataProtection(IServiceCollection services) =>
        services.AddDataProtection().AddKeyManagementOptions(options => options.XmlRepository = new KeysInMemory());

    private sealed class KeysInMemory : IXmlRepository
    {
        private readonly List<XElement> _keys = [];

        public IReadOnlyCollection<XElement> GetAllElements() => _keys;

        public void StoreElement(XElement element, string friendlyName) => _keys.Add(element);
    }
}
