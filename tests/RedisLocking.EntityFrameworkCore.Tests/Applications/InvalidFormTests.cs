using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using RedisLocking.EntityFrameworkCore.Tests.Adoption;

namespace RedisLocking.EntityFrameworkCore.Tests.Applications;

/// <summary>Tests a <c>[Fenced]</c> action that changes an entity, finds the input invalid, and returns without saving that change.</summary>
[Tier.Unit]
public sealed class InvalidFormTests(Databases databases) : ShopTest(databases, Provider.Sqlite)
{
    public enum Variation
    {
        None,
        IsValid,
        Redirects,
        SavesFirst,
        ChangesInNestedMessage,
    }

    [Fact]
    public async Task Invalid_form_is_shown_again_and_a_later_save_stores_nothing()
    {
        var response = await PostAsync(Variation.None);

        response.ShouldBe("200 The form");
        await StockShouldBeAsync(100);
    }

    [Theory]
    [InlineData(Variation.IsValid)]
    [InlineData(Variation.Redirects)]
    [InlineData(Variation.SavesFirst)]
    [InlineData(Variation.ChangesInNestedMessage)]
    public async Task Unsaved_change_that_might_be_a_forgotten_save_is_still_rejected(Variation variation)
    {
        await ShouldRejectAsync(() => PostAsync(variation), "has returned with unsaved changes");

        await StockShouldBeAsync(100);
    }

    private async Task<string> PostAsync(Variation variation)
    {
        var site = DisposeAfterTest(new Site());
        await site.StartAsync(
            builder =>
            {
                builder.Services.AddDbContext<ShopDb>(Database.Configure).AddFence<ShopDb>();
                builder.Services.AddControllers().ConfigureApplicationPartManager(parts => parts.FeatureProviders.Add(new OnlyStockController()));
            },
            app =>
            {
                // A unit of work that saves after every request must not store the rejected input.
                app.Use(async (context, next) =>
                {
                    await next(context);
                    await context.RequestServices.GetRequiredService<ShopDb>().SaveChangesAsync();
                });
                app.MapControllers();
            });
        return await site.PostAsync($"/stock/{Id}?variation={variation}");
    }

    [Locked("audit:{Id}")]
    private sealed record Audit(int Id);

    private sealed class OnlyStockController : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature)
        {
            feature.Controllers.Clear();
            feature.Controllers.Add(typeof(StockController).GetTypeInfo());
        }
    }

    public sealed class StockController(ShopDb db, IMessageLocks messages) : ControllerBase
    {
        [HttpPost("/stock/{id}"), Locked("product:{id}"), Fenced<ShopDb>]
        public async Task<IActionResult> EditAsync(int id, Variation variation)
        {
            var product = await db.Products.SingleAsync(row => row.Id == id);
            if (variation == Variation.SavesFirst)
                await db.Add(new Product { Id = -id }).Context.SaveChangesAsync();

            if (variation == Variation.ChangesInNestedMessage)
                await messages.RunAsync(new Audit(id), HttpContext.RequestServices, _ => Task.FromResult(product.Stock = -1));
            else
                product.Stock = -1;

            if (variation != Variation.IsValid)
                ModelState.AddModelError(nameof(Product.Stock), "The stock must not be negative.");
            return variation == Variation.Redirects ? Redirect("/stock") : Content("The form");
        }
    }
}
