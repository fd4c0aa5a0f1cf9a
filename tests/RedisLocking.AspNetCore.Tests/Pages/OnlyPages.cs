using Microsoft.AspNetCore.Mvc.ApplicationModels;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Restricts an application to the specified pages of this project.</summary>
internal sealed class OnlyPages(string[] paths) : IPageRouteModelConvention
{
    public static Action<IServiceCollection> Add(params string[] paths) =>
        services => services.AddRazorPages(pages => pages.Conventions.Add(new OnlyPages(paths)));

    public void Apply(PageRouteModel model)
    {
        if (!paths.Contains(model.ViewEnginePath))
            model.Selectors.Clear();
    }
}
